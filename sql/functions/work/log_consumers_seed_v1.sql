-- log_consumers_seed_v1: lets subscriptions place their cursors, and makes the first ones.
--
-- Parameters: p_queue_ids, p_groups  the (queue, group) pairs, aligned; the caller holds the queues
-- Returns:    number of cursors made
-- Tables:     log_groups (insert, update), log_walks (insert), consumer_groups_metadata (read), those of log_group_seed_v1
-- Locks:      log_groups FOR NO KEY UPDATE SKIP LOCKED
create or replace function queen.log_consumers_seed_v1(p_queue_ids uuid[], p_groups text[])
returns bigint
language plpgsql
as $$
declare
    v_start record;
    v_ids bigint[];
begin
    insert into queen.log_groups (queue_id, consumer_group)
    select m.queue_id, m.consumer_group
    from unnest(p_queue_ids, p_groups) as u (queue_id, consumer_group)
    join queen.consumer_groups_metadata m using (queue_id, consumer_group)
    where not exists (select from queen.log_groups g where g.queue_id = m.queue_id and g.consumer_group = m.consumer_group)
    on conflict do nothing;

    -- One group at a time: a join that was planned on a small table would read all groups.
    for v_start in
        select distinct held.id, held.queue_id, start.moment, start.epoch
        from unnest(p_queue_ids, p_groups) as pair (queue_id, consumer_group)
        cross join lateral queen.group_metadata_v1(pair.queue_id, pair.consumer_group) as stored
        cross join lateral queen.log_subscription_start_v1(row(stored.*)) as start
        cross join lateral (select unplaced.id, unplaced.queue_id from queen.log_groups unplaced
                            where unplaced.queue_id = stored.queue_id
                              and unplaced.consumer_group = stored.consumer_group
                              and unplaced.cursors_from is null
                            for no key update skip locked) as held
    loop
        update queen.log_groups placed
        set cursors_from = case when v_start.moment <= clock_timestamp() then v_start.moment
                                else 'infinity' end,
            cursors_epoch = coalesce(v_start.epoch, queen.log_epoch_begin_v1()), seeding = true
        where placed.id = v_start.id;
        insert into queen.log_walks (queue_id, group_id) values (v_start.queue_id, v_start.id);
        v_ids := v_ids || v_start.id;
    end loop;
    return (select coalesce(sum(queen.log_group_seed_v1(u.id)), 0) from unnest(v_ids) as u (id));
end
$$;
