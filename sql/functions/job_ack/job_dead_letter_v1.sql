-- job_dead_letter_v1: files a message with an open row, or a job that is not the cursor's next one,
-- whatever its lease.
--
-- Parameters: p_job  its locked row; NULL = it has none. The others as of dlq_insert_v1.
-- Algorithm:  a message ahead of the cursor keeps a cancelled row without ended_at, so that the
--             cursor passes it.
-- Tables:     log_jobs (insert, update, delete), those of dlq_insert_v1 and job_cursor_settle_v1
-- Locks:      the caller holds the cursor
create or replace function queen.job_dead_letter_v1(
    p_cursor queen.log_consumers,
    p_group_id bigint,
    p_job queen.log_jobs,
    p_off bigint,
    p_error text,
    p_message_id uuid,
    p_txn bytea,
    p_payload bytea,
    p_id uuid,
    p_created_at timestamptz
)
returns void
language plpgsql
as $$
begin
    perform queen.dlq_insert_v1(
        p_cursor, p_off, p_error, coalesce(p_job.failures, 0), p_message_id, p_txn, p_payload, p_id,
        p_created_at, coalesce(p_job.attempts, 0));
    perform queen.job_attempt_add_v1(
        q, p_job, case when p_job.due_at < clock_timestamp() then 'expired' else 'cancelled' end)
    from queen.log_queue_of_v1(p_cursor.partition_id) as q
    where p_job.leased_at is not null;
    perform queen.retry_tallies_void_v1(p_group_id);
    delete from queen.log_jobs j
    where j.group_id = p_group_id and j.partition_id = p_cursor.partition_id and j."offset" = p_off;
    insert into queen.log_jobs (group_id, partition_id, "offset", due_at)
    select p_group_id, p_cursor.partition_id, p_off, 'infinity'
    where p_off > p_cursor.committed
      and queen.job_cursor_is_v1(p_cursor.partition_id, p_cursor.consumer_group);
    perform queen.job_cursor_settle_v1(
        p_cursor.partition_id, p_cursor.consumer_group, p_group_id, 'infinity', p_off);
end
$$;
