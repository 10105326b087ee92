-- job_renews_v1: whether an ack of this row is to renew the other rows of its lease
-- (lease_renew_at_v1). Never NULL.
create or replace function queen.job_renews_v1(p_job queen.log_jobs, p_now timestamptz)
returns boolean
language sql stable
as $$
    select (p_job.due_at - make_interval(secs => p_job.renews) < p_now) is true;
$$;
