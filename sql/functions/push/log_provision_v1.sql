-- log_provision_v1: creates the queues and partitions that a write names and that do not exist.
--
-- Parameters: p_queues, p_partitions  names, aligned; not empty
-- Returns:    nothing
-- Algorithm:  queues; then their rows are locked KEY SHARE, which a deletion and a registration
--             (log_group_register_v1) wait for and are waited for; then partitions; then, in a
--             statement that sees every registration that came before, a cursor row at -1 for each
--             registered group: a partition born after the subscription is delivered whole.
--             A group that is being deleted gets none. Clients know two partitions as Default, so the second one continues the
--             offsets of the first. A name that the cleanup has retired goes on where it was.
-- Tables:     queues, log_catalog, log_partitions, log_consumers, log_work (insert), log_groups,
--             consumer_groups_metadata (read), those of partitions_resume_v1
-- Locks, in order: new queues rows ascending by name, queues KEY SHARE ascending by id, new log_catalog rows
--             ascending by (queue_id, name), those of partitions_resume_v1, log_groups KEY SHARE SKIP LOCKED. The caller must hold no partition
--             or consumer lock.
create or replace function queen.log_provision_v1(p_queues text[], p_partitions text[])
returns void
language plpgsql
as $$
declare
    v_new record;
begin
    perform queen.log_queue_create_v1(p_queues, p_partitions => p_partitions);
    perform 1 from queen.queues q where q.id = any (array(select * from queen.queue_ids_v1(p_queues))) order by q.id for key share;

    for v_new in
        with created as (
            insert into queen.log_catalog (id, queue_id, name)
            select queen.partition_id_new_v1(u.partition), q.id, u.partition
            from (select distinct * from unnest(p_queues, p_partitions) as x (queue, partition)) as u
            cross join lateral (select x.id from queen.queues x where x.name = u.queue limit 1) as q
            order by q.id, u.partition
            on conflict (queue_id, name) do nothing
            returning id, queue_id, name
        ), stored as (
            insert into queen.log_partitions (id, queue_id, name, first_offset, last_offset, log_start, txns_start, last_created_at)
            select c.*, o.next, coalesce(o.next - 1, -1), coalesce(o.next, 0), coalesce(o.next, 0), coalesce(o.last_created_at, '-infinity')
            from created c
            left join lateral (select p.last_offset + 1 as next, p.last_created_at
                               from queen.partitions_named_v1(c.queue_id, 'Default') as u (id), queen.log_partition_v1(u.id) as p
                               where queen.partition_label_v1(c.name) = 'Default' and p.last_offset >= 0 limit 1) as o on true
        )
        select c.queue_id, array_agg(c.id) as ids, array_agg(c.name) as names from created c group by c.queue_id
    loop
        if (select true
            from unnest(v_new.names) as u (name)
            cross join lateral (select from queen.retired_partitions r
                                where r.queue_id = v_new.queue_id and r.digest = queen.retired_digest_v1(u.name) limit 1) as r
            limit 1) then
            v_new.ids := queen.partitions_resume_v1(v_new.ids);
        end if;
        insert into queen.log_consumers (partition_id, consumer_group)
        select u.id, t.consumer_group
        from (select g.id, g.consumer_group
              from queen.log_groups g join queen.consumer_groups_metadata m using (queue_id, consumer_group)
              where g.queue_id = v_new.queue_id
              for key share of g skip locked) as t,
             unnest(v_new.ids) as u (id);
        perform queen.log_work_add_v1(v_new.queue_id, 0, v_new.ids);
    end loop;
end
$$;
