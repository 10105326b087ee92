-- jobs_few_v1: the rows of an ordered cursor, for reports that would otherwise call a function for
-- each of thousands of partitions.
--
-- Parameters: p_floor  the cursor's jobs_floor
-- Returns:    open and cancelled rows in any order; none in a job partition.
--             is_few  false in the 17th row, which is the last: there may be more
-- Algorithm:  it is inlined, and needs no setting of the planner.
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.jobs_few_v1(
    p_group_id bigint, p_partition_id uuid, p_floor timestamptz
)
returns table (
    "offset" bigint,
    due_at timestamptz,
    leased_at timestamptz,
    ended_at timestamptz,
    copied_at timestamptz,
    is_few boolean
)
language sql stable
as $$
    select job."offset", job.due_at, job.leased_at, job.ended_at, job.copied_at,
           row_number() over () <= 16
    from queen.log_jobs job
    where job.group_id = p_group_id
      and job.partition_id = p_partition_id
      and job.due_at >= p_floor
      and not queen.job_partition_is_v1(p_partition_id)
    limit 17;
$$;
