-- job_is_held_v1: whether the lease with the id p_worker holds a row of log_jobs. Never NULL, and
-- no index serves it.
create or replace function queen.job_is_held_v1(
    p_job queen.log_jobs, p_worker text, p_now timestamptz
)
returns boolean
language sql immutable
as $$
    select (p_job.worker_id = p_worker
            and p_job.leased_at is not null
            and p_job.due_at >= p_now) is true;
$$;
