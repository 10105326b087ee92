-- job_state_v1: the state of a row of log_jobs: cancelled, completed, ready, running or retrying.
-- NULL without a row.
create or replace function queen.job_state_v1(p_job queen.log_jobs, p_now timestamptz)
returns text
language sql immutable
as $$
    select case
        when p_job.due_at = 'infinity'
            then case when p_job.reason = 'completed' then 'completed' else 'cancelled' end
        when p_job.due_at < p_now then 'ready'
        when p_job.leased_at is not null then 'running'
        when p_job.due_at is not null then 'retrying'
    end;
$$;
