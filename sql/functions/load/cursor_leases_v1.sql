-- cursor_leases_v1: the live leases of one cursor: its batch, or each running job.
--
-- Returns:    messages  those that its consumer has not settled, even if they were deleted since
--             job_id  the partitionId of a job; NULL for an ordered partition
-- Tables:     those of jobs_in_state_v1 and jobs_leased_v1 (read)
-- Locks:      none
create or replace function queen.cursor_leases_v1(
    p_partition_id uuid, p_group_id bigint, p_cursor queen.log_consumers
)
returns table (
    messages bigint, acquired_at timestamptz, expires_at timestamptz, job_id uuid, lease_id text
)
language sql stable
as $$
    select queen.lease_messages_v1(p_cursor, p_cursor.attempt_offset, statement_timestamp()),
           p_cursor.lease_acquired_at, p_cursor.lease_expires_at, null::uuid, p_cursor.worker_id
    where queen.lease_is_live_v1(p_cursor, statement_timestamp())
      and p_cursor.batch_end >= greatest(p_cursor.committed + 1, p_cursor.attempt_offset)
    union all
    -- a retry whose row was deleted still holds the cursor
    select 1, p_cursor.lease_acquired_at, p_cursor.lease_expires_at, null, p_cursor.worker_id
    where queen.lease_is_live_v1(p_cursor, statement_timestamp())
      and queen.lease_is_retry_v1(p_cursor)
      and not exists (select from queen.jobs_leased_v1(p_cursor.worker_id))
    union all
    select 1, job.leased_at, job.due_at,
           nullif(queen.message_partition_id_v1(p_partition_id, job."offset"), p_partition_id),
           job.worker_id collate "default"
    from queen.jobs_in_state_v1(p_group_id, p_partition_id, p_cursor.jobs_floor, 'running') as job
    where p_cursor.jobs_floor is not null
    offset 0;
$$;
