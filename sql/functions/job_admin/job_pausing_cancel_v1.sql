-- job_pausing_cancel_v1: cancels the message of job_pausing_v1, so that its partition goes on.
--
-- Parameters: p_cursor  locked
-- Tables:     log_jobs (insert), those of ack_advance_v1
-- Locks:      none; the caller holds the cursor
create or replace function queen.job_pausing_cancel_v1(
    p_group_id bigint, p_cursor queen.log_consumers, p_offset bigint, p_now timestamptz
)
returns void
language plpgsql
as $$
begin
    insert into queen.log_jobs (
        group_id, partition_id, "offset", due_at, ended_at, attempts, hash, last_error)
    values (
        p_group_id, p_cursor.partition_id, p_offset, 'infinity', p_now, p_cursor.attempt_count,
        case when p_cursor.retry_offset = p_offset then p_cursor.retry_hash end,
        case when (p_cursor.last_error)."offset" = p_offset then (p_cursor.last_error).error end)
    on conflict
    do nothing;
    perform queen.ack_advance_v1(p_cursor, p_offset, p_now, p_completes => false);
end
$$;
