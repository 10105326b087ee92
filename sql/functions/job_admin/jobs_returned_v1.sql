-- jobs_returned_v1: a group's rows of a transaction id, but for those in their first delivery,
-- which no index has by hash.
--
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.jobs_returned_v1(p_group_id bigint, p_hash bytea)
returns setof queen.log_jobs
language sql stable
as $$
    select j.*
    from queen.log_jobs j
    where j.hash = p_hash
      and (coalesce(j.ended_at, j.copied_at) is not null or j.attempts <> 1 or j.leased_at is null)
      and (j.group_id = p_group_id) is true
    offset 0;
$$;
