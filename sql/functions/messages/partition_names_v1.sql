-- partition_names_v1: the names of a partition and of its queue.
--
-- Returns:    one row with the queue's stored name; none if either is deleted or the caller may not
--             see the queue
-- Algorithm:  the limits keep the look-ups from becoming a join, which may read all partitions. The
--             caller turns sequential scans off, and the planner inlines the function.
-- Tables:     log_catalog, queues (read)
-- Locks:      none
create or replace function queen.partition_names_v1(p_partition_id uuid)
returns table (queue text, partition text)
language sql stable
as $$
    select q.name, p.name
    from queen.log_catalog_v1(p_partition_id) as p
    cross join lateral (select x.name from queen.queues x where x.id = p.queue_id limit 1) as q
    where queen.scope_has_v1(q.name);
$$;
