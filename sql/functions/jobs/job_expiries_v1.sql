-- job_expiries_v1: a row's expired leases that count for maxDeliveries, including one that no claim
-- has found yet.
create or replace function queen.job_expiries_v1(p_job queen.log_jobs, p_now timestamptz)
returns int
language sql immutable
as $$
    select p_job.expiries
        + (p_job.leased_at is not null and p_job.alone and p_job.due_at < p_now)::int;
$$;
