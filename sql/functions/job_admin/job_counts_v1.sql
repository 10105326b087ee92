-- job_counts_v1: job_counts_v2 without a limit, and without the held jobs.
--
-- Tables, Locks: those of job_counts_v2
create or replace function queen.job_counts_v1(
    p_queue_id uuid,
    p_group text,
    out scheduled bigint,
    out ready bigint,
    out running bigint,
    out retrying bigint,
    out completed bigint,
    out dead bigint,
    out cancelled bigint
)
language sql stable
as $$
    select c.scheduled, c.ready, c.running, c.retrying, c.completed, c.dead, c.cancelled
    from queen.job_counts_v2(p_queue_id, p_group, null, true) as c;
$$;
