-- jobs_counted_v1: the rows of a cursor that change its figures: the open ones, and the cancelled
-- ones that it has not passed.
--
-- Parameters: p_floor  the cursor's jobs_floor
--             p_head  the first stored offset that it has not passed
--             p_until  as of jobs_open_v1
-- Algorithm:  the caller turns off sorts, so that the index of due times finds both kinds. The
--             second branch is as in jobs_cancelled_v1.
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.jobs_counted_v1(
    p_group_id bigint,
    p_partition_id uuid,
    p_floor timestamptz,
    p_head bigint,
    p_until timestamptz default 'infinity'
)
returns setof queen.log_jobs
language sql stable
as $$
    select j.*
    from queen.jobs_open_v1(p_group_id, p_partition_id, p_floor, p_until) as j
    union all
    (
        select j.*
        from queen.log_jobs j
        where j.group_id = p_group_id
          and j.partition_id = p_partition_id
          and p_floor is not null
          and j.due_at <= 'infinity'
          and (j.due_at, j."offset") >= ('infinity', p_head)
        order by j.due_at, j."offset"
    );
$$;
