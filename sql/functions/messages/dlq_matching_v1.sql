-- dlq_matching_v1: the dead letters that a filter selects. Listing, purge and replay share it.
--
-- Parameters: p_queue, p_group, p_partition  '' or NULL = all
--             p_from, p_to  of failed_at, inclusive; NULL = open
--             p_reason      as dlq_reason_v1 gives it; '' = all
-- Returns:    rows of log_dlq, unordered. The planner inlines the function.
-- Tables:     log_dlq, log_partitions, queues (read)
-- Locks:      none
create or replace function queen.dlq_matching_v1(p_queue text, p_group text, p_partition text,
                                                 p_from timestamptz, p_to timestamptz, p_reason text)
returns setof queen.log_dlq
language sql stable
as $$
    select d.*
    from queen.log_dlq d
    join queen.log_partitions p on p.id = d.partition_id
    join queen.queues q on q.id = p.queue_id
    where (coalesce(p_queue, '') = '' or q.name = p_queue) and queen.scope_has_v1(q.name)
      and (coalesce(p_group, '') = '' or d.consumer_group = p_group)
      and (coalesce(p_partition, '') = '' or p.name = p_partition)
      and (p_reason = '' or queen.dlq_reason_v1(d.error) = p_reason)
      and (p_from is null or d.failed_at >= p_from) and (p_to is null or d.failed_at <= p_to);
$$;
