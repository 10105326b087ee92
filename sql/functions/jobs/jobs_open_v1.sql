-- jobs_open_v1: the rows of a cursor that are not cancelled, by due time.
--
-- Parameters: p_floor  the cursor's jobs_floor; NULL = it has no rows
--             p_until  only those that are due before this time
-- Algorithm:  the caller must turn off sorts. After a vacuum has found the table empty, the planner
--             would otherwise read all the cursor's rows by the primary key.
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.jobs_open_v1(
    p_group_id bigint,
    p_partition_id uuid,
    p_floor timestamptz,
    p_until timestamptz default 'infinity'
)
returns setof queen.log_jobs
language sql stable
as $$
    select j.*
    from queen.log_jobs j
    where j.group_id = p_group_id
      and j.partition_id = p_partition_id
      and j.due_at >= p_floor
      and j.due_at < p_until
    order by j.due_at, j."offset";
$$;
