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
    v_ids bigint[];
begin
    insert into queen.log_groups (queue_id, consumer_group)
    select m.queue_id, m.consumer_group
    from unnest(p_queue_ids, p_groups) as u (queue_id, consumer_group)
    join queen.consumer_groups_metadata m using (queue_id, consumer_group)
    where not exists (select from queen.log_groups g where g.queue_id = m.queue_id and g.consumer_group = m.consumer_group)
    on conflict do nothing;

    with placed as (
        update queen.log_groups g
        set cursors_from = case when t.moment <= clock_timestamp() then t.moment else 'infinity' end,
            cursors_epoch = coalesce(t.epoch, queen.log_epoch_begin_v1()), seeding = true
        from (select x.id, s.moment, s.epoch
              from unnest(p_queue_ids, p_groups) as u (queue_id, consumer_group)
              join queen.consumer_groups_metadata m using (queue_id, consumer_group)
              join queen.log_groups x using (queue_id, consumer_group)
              cross join lateral queen.log_subscription_start_v1(m) as s
              where x.cursors_from is null
              for no key update of x skip locked) as t
        where g.id = t.id
        returning g.queue_id, g.id
    ), walks as (
        insert into queen.log_walks (queue_id, group_id) select * from placed
    )
    select array_agg(p.id) into v_ids from placed p;
    return (select coalesce(sum(queen.log_group_seed_v1(u.id)), 0) from unnest(v_ids) as u (id));
end
$$;
