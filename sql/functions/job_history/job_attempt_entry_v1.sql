-- job_attempt_entry_v1: the entry for the end of an attempt, if the queue has jobHistory or the
-- attempt a result.
--
-- Parameters: p_job  its row before the change; p_result  '' = it was too large
--             p_hash  the caller's hash of its transaction id, for a row that has none
-- Returns:    at most one row, with these columns of job_attempts. The caller inserts it, and trims
--             if that is due.
-- Raises:     those of job_result_refuse_v1, where a payload in plain text would be refused too
-- Tables:     log_segments (read)
-- Locks:      the caller holds the row
create or replace function queen.job_attempt_entry_v1(
    p_queue queen.queues,
    p_job queen.log_jobs,
    p_outcome text,
    p_error text,
    p_result bytea,
    p_hash bytea,
    p_now timestamptz
)
returns table (
    group_id bigint,
    "offset" bigint,
    started_at timestamptz,
    ended_at timestamptz,
    attempts int,
    failures int,
    hash bytea,
    outcome text,
    error text,
    payload bytea,
    created_at timestamptz,
    copied_at timestamptz
)
language sql stable
as $$
    select p_job.group_id, p_job."offset", p_job.leased_at,
           case when p_outcome = 'expired' then p_job.due_at else p_now end,
           p_job.attempts, p_job.failures,
           queen.job_attempt_hash_v1(coalesce(p_job.hash, p_hash)),
           p_outcome, left(p_error, 2000),
           case
               when p_queue.encryption_enabled and substr(p_result, 1, 1) not in ('', e'\\x01')
                   then queen.job_result_refuse_v1(p_queue.name)
               else p_result
           end,
           coalesce(
               p_job.created_at,
               (
                   select h.created_at
                   from queen.log_head_v1(p_job.partition_id, p_job."offset") as h
                   where h.base_offset <= p_job."offset"
               )),
           p_job.copied_at
    where queen.job_partition_is_v1(p_job.partition_id)
      and (p_queue.job_history and p_job.leased_at is not null or p_result is not null);
$$;
