-- dlq_queues_v1: the queues of the caller that the filters by queue and partition select. The planner inlines it.
--
-- Parameters: p_queue, p_partition  as for dlq_matching_v1
-- Returns:    a row for each queue, with the id of its partition p_partition if one is named
-- Tables:     queues, log_partitions (read)
-- Locks:      none
create or replace function queen.dlq_queues_v1(p_queue text, p_partition text)
returns table (id uuid, partition_id uuid)
language sql stable
as $$
    select q.id, p.id
    from queen.queues q
    left join lateral queen.log_partition_named_v1(q.id, p_partition) as p on p_partition <> ''
    where (coalesce(p_queue, '') = '' or q.name = p_queue) and queen.scope_has_v1(q.name)
      and (coalesce(p_partition, '') = '' or p.id is not null);
$$;
