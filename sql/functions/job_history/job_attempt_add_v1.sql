-- job_attempt_add_v1: records the end of one attempt.
--
-- Parameters: as for job_attempt_entry_v1
-- Returns:    true
-- Tables:     job_attempts (insert), those of job_attempt_entry_v1 and job_attempts_trim_v1
-- Locks:      the caller holds the row
create or replace function queen.job_attempt_add_v1(
    p_queue queen.queues,
    p_job queen.log_jobs,
    p_outcome text,
    p_error text default null,
    p_result bytea default null
)
returns boolean
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
begin
    if p_queue.job_history is not true and p_result is null then
        return true;
    end if;
    insert into queen.job_attempts (
        group_id, "offset", started_at, ended_at, attempts, failures, hash, outcome, error, payload,
        created_at, copied_at)
    select *
    from queen.job_attempt_entry_v1(p_queue, p_job, p_outcome, p_error, p_result, null, c_now);
    if found and queen.job_attempts_trim_due_v1(p_job.attempts) then
        perform queen.job_attempts_trim_v1(
            p_job.group_id, p_job.partition_id, array[p_job."offset"]);
    end if;
    return true;
end
$$;
