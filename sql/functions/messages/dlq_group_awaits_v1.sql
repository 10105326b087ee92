-- dlq_group_awaits_v1: whether a group has yet to settle the message at an offset.
--
-- Returns:    false also for a group without a cursor, and for a conflating group, which may skip
--             the message. A filtered group awaits its copy, or a message that it will judge.
-- Tables:     log_partitions, consumer_groups_metadata, log_jobs, those of log_cursors_v1 (read)
-- Locks:      none
create or replace function queen.dlq_group_awaits_v1(
    p_partition_id uuid, p_group text, p_offset bigint
)
returns boolean
language sql stable
as $$
    select exists (
        select
        from queen.message_served_v1(p_group, p_partition_id, p_offset) as served
        cross join lateral queen.log_partition_v1(served.partition_id) as p
        join lateral queen.log_cursors_v1(row(p.*)) as c on c.consumer_group = p_group
        left join queen.consumer_groups_metadata g
            on g.queue_id = p.queue_id and g.consumer_group = p_group
        left join lateral queen.job_row_v1(c.group_id, p.id, served."offset") as j on true
        where served."offset" >= p.log_start
          and coalesce(
              j.due_at < 'infinity',
              served."offset" > c.committed
              and ((c.cursor).set_aside @> served."offset") is not true)
          and not queen.group_conflates_v1(g)
    )
    or exists (
        select
        from queen.log_partition_v1(p_partition_id) as p,
             queen.filter_unjudged_v1(row(p.*), p_group, p_offset) as unjudged
        where unjudged.skipped > 0
    );
$$;
