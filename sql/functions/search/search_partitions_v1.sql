-- search_partitions_v1: the caller's partitions in the order of a search, from a position on.
--
-- Parameters: p_queue, p_partition  '' = all
--             p_queue_id, p_name    the position, inclusive
-- Returns:    by queue id and partition name. A queue that is foreign or has no such partition
--             gives one row whose name is '' and whose `part` is NULL, so that the caller can count
--             every row read. A position may therefore lie in a foreign queue, which is why queues
--             are not ordered by name.
-- Algorithm:  the planner inlines the function, and rows are read only as they are fetched. The
--             caller must turn off sorts, and sequential and bitmap scans.
-- Tables:     queues, log_catalog, log_partitions (read)
-- Locks:      none
create or replace function queen.search_partitions_v1(
    p_queue text, p_partition text, p_queue_id uuid, p_name text
)
returns table (queue_id uuid, queue text, name text, part queen.log_partitions)
language sql stable
as $$
    select q.id, q.name, coalesce(k.name, ''),
           (select row(p.*)::queen.log_partitions from queen.log_partition_v1(k.id) as p)
    from (
        (
            select x.id, x.name
            from queen.queues x
            where p_queue = '' and x.id >= p_queue_id
            order by x.id
        )
        union all
        (
            select x.id, x.name
            from (select y.id, y.name from queen.queues y where y.name = p_queue limit 1) as x
            where p_queue <> '' and x.id >= p_queue_id
        )
    ) as q
    left join lateral (
        (
            select c.id, c.name
            from queen.log_catalog c
            where p_partition = ''
              and queen.scope_lists_v1(q.name)
              and c.queue_id = q.id
              and c.name >= case when q.id = p_queue_id then p_name else '' end
            order by c.name
        )
        union all
        (
            select c.id, c.name
            from queen.partitions_named_v1(q.id, p_partition) as n (id),
                 queen.log_catalog_v1(n.id) as c
            where p_partition <> ''
              and queen.scope_lists_v1(q.name)
              and (q.id <> p_queue_id or p_name <> queen.job_partition_name_v1() or c.name = p_name)
        )
    ) as k on true;
$$;
