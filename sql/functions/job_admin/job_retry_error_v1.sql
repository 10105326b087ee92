-- job_retry_error_v1: the error under which jobs_sample_v1 counts a retry. A job that was only
-- postponed has none.
--
-- Parameters: p_job  its row, or NULLs for the message of job_pausing_v1
--             p_noted  last_error of its cursor
create or replace function queen.job_retry_error_v1(
    p_job queen.log_jobs, p_noted queen.nack_error, p_offset bigint
)
returns text
language sql immutable
as $$
    select case
        when p_job.due_at is null
            then case when p_noted."offset" = p_offset then p_noted.error end
        when p_job.failures > 0 then coalesce(p_job.last_error, '')
        when p_job.expiries > 0 then coalesce(p_job.last_error, 'The lease expired')
    end;
$$;
