-- queue_leases_v1: the running leases of a queue: one for each partition and group, and one for
-- each running job.
--
-- Returns:    job_id  the partitionId of a job; NULL for an ordered partition
-- Tables:     those of log_active_v1, log_cursors_v1 and cursor_leases_v1 (read)
-- Locks:      none
create or replace function queen.queue_leases_v1(p_queue_id uuid)
returns table (
    partition text,
    consumer_group text,
    messages bigint,
    acquired_at timestamptz,
    expires_at timestamptz,
    job_id uuid,
    lease_id text
)
language sql stable
as $$
    select queen.partition_label_v1(p.name), c.consumer_group, l.*
    from queen.log_active_v1(p_queue_id) as a
    cross join lateral queen.log_partition_v1(a.id) as p
    cross join lateral queen.log_cursors_v1(row(p.*)) as c
    cross join lateral queen.cursor_leases_v1(p.id, c.group_id, c.cursor) as l;
$$;
