-- job_is_first_delivery_v1: whether no attempt came before the delivery that a row is leased for.
-- A replay starts its count again, but is not a first delivery.
create or replace function queen.job_is_first_delivery_v1(p_job queen.log_jobs)
returns boolean
language sql immutable
as $$
    select p_job.attempts = 1 and p_job.copied_at is null;
$$;
