-- dlq_matching_v1: the dead letters that a filter selects. Listing, counts and purge share it.
--
-- Parameters: p_queue, p_group, p_partition  '' or NULL = all
--             p_from, p_to  of failed_at, inclusive; NULL = open
--             p_reason      '' = all
--             p_newest      only this many of each queue; NULL = all
--             p_cause       of dlq_cause_v1; '' = all. It has no index, which would slow the filing
--                 of a dead letter.
-- Returns:    rows of log_dlq, unordered. The planner inlines the function.
-- Algorithm:  one branch runs, on the index of the first given filter of partition, reason and
--             group. Further filters are checked row by row. `= any` keeps a column in the sort
--             order, which only one index then provides.
--             So statistics cannot mislead a caller that turns sorts off and uses custom plans.
-- Tables:     log_dlq (read); those of dlq_queues_v1
-- Locks:      none
create or replace function queen.dlq_matching_v1(
    p_queue text,
    p_group text,
    p_partition text,
    p_from timestamptz,
    p_to timestamptz,
    p_reason text,
    p_newest bigint default null,
    p_cause text default ''
)
returns setof queen.log_dlq
language sql stable
as $$
    select m.*
    from queen.dlq_queues_v1(p_queue, p_partition) as q
    cross join lateral (
        (
            select d.*
            from queen.log_dlq d
            where p_partition <> ''
              and d.partition_id = any (array[q.partition_id])
              and queen.dlq_selects_v1(row(d.*), p_group, p_from, p_to, p_reason, p_cause)
            order by d.partition_id, d.failed_at desc, d.sort_id
            limit p_newest
        )
        union all
        (
            select d.*
            from queen.log_dlq d
            where coalesce(p_partition, '') = ''
              and p_reason <> ''
              and d.reason = any (array[p_reason])
              and d.queue_id = q.id
              and queen.dlq_selects_v1(row(d.*), p_group, p_from, p_to, '', p_cause)
            order by d.reason, d.failed_at desc, d.sort_id
            limit p_newest
        )
        union all
        (
            select d.*
            from queen.log_dlq d
            where coalesce(p_partition, '') = ''
              and p_reason = ''
              and p_group <> ''
              and d.consumer_group = any (array[p_group])
              and d.queue_id = q.id
              and queen.dlq_selects_v1(row(d.*), '', p_from, p_to, '', p_cause)
            order by d.consumer_group, d.failed_at desc, d.sort_id
            limit p_newest
        )
        union all
        (
            select d.*
            from queen.log_dlq d
            where coalesce(p_partition, '') = ''
              and p_reason = ''
              and coalesce(p_group, '') = ''
              and d.queue_id = any (array[q.id])
              and queen.dlq_selects_v1(row(d.*), '', p_from, p_to, '', p_cause)
            order by d.queue_id, d.failed_at desc, d.sort_id
            limit p_newest
        )
    ) as m;
$$;
