-- log_progress_v1: how far a partition's groups are: what decides the status of its messages.
--
-- Parameters: p_partition_id
-- Returns:    one row: completed_upto  offsets up to it are completed: the position of the queue-mode
--                 cursor; without one, the lowest of the named groups; -1 when there is no group
--             span_from, span_to  spans under a live lease, aligned
--             lease_expires_at    of the queue-mode lease, NULL when it holds none
--             committed           positions of the named groups
--             group_ids, positions  of all groups, aligned; NULL unless one may have rows in log_jobs.
--                 A job partition without a cursor has group 0.
--             queue_mode_id       NULL = there is no such cursor
--             retrying            the messages that have failed in order, and are not leased again
-- Tables:     log_partitions, those of present_cursors_v1 (read)
-- Locks:      none
create or replace function queen.log_progress_v1(p_partition_id uuid)
returns table (completed_upto bigint, span_from bigint[], span_to bigint[], lease_expires_at timestamptz,
               committed bigint[], group_ids bigint[], positions bigint[], queue_mode_id bigint, retrying bigint[])
language sql stable
as $$
    select coalesce(max(c.committed) filter (where not t.named), min(c.committed) filter (where t.named), -1),
           coalesce(array_agg(c.committed + 1) filter (where t.leased), '{}'),
           coalesce(array_agg((c.cursor).batch_end) filter (where t.leased), '{}'),
           max((c.cursor).lease_expires_at) filter (where not t.named and t.leased),
           coalesce(array_agg(c.committed) filter (where t.named), '{}'),
           case when count((c.cursor).jobs_floor) > 0 then array_agg(c.group_id)
                when count(*) = 0 and queen.job_partition_is_v1(p_partition_id) then '{0}' end,
           case when count((c.cursor).jobs_floor) > 0 then array_agg(c.committed) end,
           max(c.group_id) filter (where not t.named),
           array_agg(t.failing) filter (where t.failing > case when t.leased then (c.cursor).batch_end else -1 end)
    from queen.log_partition_v1(p_partition_id) as p
    cross join lateral queen.present_cursors_v1(row(p.*)) as c
    cross join lateral (
        select c.consumer_group <> '__QUEUE_MODE__' as named,
               queen.lease_is_live_v1(c.cursor, clock_timestamp()) as leased,
               queen.cursor_failing_v1(c.cursor) as failing) as t;
$$;
