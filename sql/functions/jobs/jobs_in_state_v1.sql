-- jobs_in_state_v1: jobs_open_v1 for a caller that needs sorts, where the planner might read the
-- primary key instead.
--
-- Parameters: p_state  ready, running or retrying; NULL = any of them
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.jobs_in_state_v1(
    p_group_id bigint, p_partition_id uuid, p_floor timestamptz, p_state text
)
returns setof queen.log_jobs
language plpgsql stable
rows 10
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
begin
    if p_state = 'running' then
        return query
        select j.*
        from queen.jobs_with_lease_v1(p_group_id, p_partition_id, p_floor) as j
        where j.due_at >= statement_timestamp();
        return;
    end if;
    return query
    select j.*
    from queen.jobs_open_v1(p_group_id, p_partition_id, p_floor) as j
    where (queen.job_state_v1(j, statement_timestamp()) = p_state) is not false;
end
$$;
