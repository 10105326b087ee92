-- log_leased_v1: the cursors that carry some lease ids, live or expired.
--
-- Parameters: p_partition_ids  all partitions that they may hold; NULL = unknown
-- Algorithm:  a leased cursor is in the work list, which is searched for unknown partitions. An
--             index on worker_id would make every claim and ack a non-HOT update.
-- Tables:     log_work, log_sweeps, log_partitions, log_groups, log_consumers (read)
-- Locks:      none
create or replace function queen.log_leased_v1(
    p_leases text[], p_partition_ids uuid[], out partition_ids uuid[], out groups text[]
)
language plpgsql stable
as $$
begin
    if p_partition_ids is null then
        p_partition_ids := array(
            select distinct w.partition_id
            from queen.log_work w
            where w.position > 0
              and w.group_id > 0
              and w.position >= (
                  select s.floor from queen.log_sweeps s order by s.generation desc limit 1
              )
        );
    end if;
    select array_agg(c.partition_id), array_agg(c.consumer_group)
    into partition_ids, groups
    from unnest(p_partition_ids) as u (id)
    cross join lateral queen.log_partition_v1(u.id) as k
    cross join lateral (
        select x.consumer_group
        from queen.log_groups x
        where x.queue_id = k.queue_id
        offset 0
    ) as g
    cross join lateral queen.log_cursor_v1(u.id, g.consumer_group) as c
    where case when c.worker_id = any (p_leases) then queen.scope_owns_v1(c.partition_id) end;
end
$$;
