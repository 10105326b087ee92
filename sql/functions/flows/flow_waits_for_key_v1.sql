-- flow_waits_for_key_v1: whether a job needs a release by its key, and not only its own time.
create or replace function queen.flow_waits_for_key_v1(p_job queen.flow_jobs)
returns boolean
language sql immutable
as $$
    select p_job.concurrency is not null or p_job.after is not null;
$$;
