-- dlq_queues_v1: the queues of the caller that the filters by queue and partition select. The
-- planner inlines it.
--
-- Parameters: p_queue, p_partition  as for dlq_matching_v1
-- Returns:    a row for each queue, or if p_partition is given, for each of its partitions of that
--             name
-- Tables:     queues, log_catalog (read)
-- Locks:      none
create or replace function queen.dlq_queues_v1(p_queue text, p_partition text)
returns table (id uuid, partition_id uuid)
language sql stable
as $$
    select q.id, p.id
    from queen.queues q
    left join lateral (
        select k.id
        from queen.partitions_named_v1(q.id, p_partition) as k (id)
        where p_partition <> ''
    ) as p on true
    where (coalesce(p_queue, '') = '' or q.name = p_queue)
      and queen.scope_covers_v1(
          q.name, (select queen.scope_queues_v1()),
          (select queen.claim_prefixes_v1(queen.scope_queues_v1())))
      and (coalesce(p_partition, '') = '' or p.id is not null);
$$;
