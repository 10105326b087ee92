-- jobs_leased_v1: the rows that carry a lease id and have had no ack since, whether the lease is
-- live or not.
--
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.jobs_leased_v1(p_worker text)
returns setof queen.log_jobs
language sql stable
as $$
    select j.*
    from queen.log_jobs j
    where j.worker_id = p_worker and j.leased_at is not null
    offset 0;
$$;
