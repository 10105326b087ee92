-- job_is_withdrawn_v1: whether somebody has cancelled a row. It may also have ended for a reason,
-- or stand for a dead letter.
create or replace function queen.job_is_withdrawn_v1(p_job queen.log_jobs)
returns boolean
language sql immutable
as $$
    select (p_job.due_at = 'infinity'
            and p_job.ended_at is not null
            and p_job.reason is null) is true;
$$;
