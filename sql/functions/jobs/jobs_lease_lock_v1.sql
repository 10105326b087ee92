-- jobs_lease_lock_v1: locks the rows of jobs_leased_v1, and returns them.
--
-- Tables:     log_jobs (read)
-- Locks:      log_jobs FOR UPDATE ascending by key
create or replace function queen.jobs_lease_lock_v1(p_worker text)
returns setof queen.log_jobs
language plpgsql
as $$
begin
    return query
    select j.*
    from (
        select x.group_id, x.partition_id, x."offset"
        from queen.jobs_leased_v1(p_worker) as x
        order by 1, 2, 3
    ) as k
    cross join lateral (
        select *
        from queen.log_jobs x
        where x.group_id = k.group_id
          and x.partition_id = k.partition_id
          and x."offset" = k."offset"
        limit 1
        for update
    ) as j
    where j.worker_id = p_worker and j.leased_at is not null;
end
$$;
