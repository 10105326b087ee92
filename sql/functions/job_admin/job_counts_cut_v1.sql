-- job_counts_cut_v1: a group's open jobs in a partition that has too many retries to count.
--
-- Parameters: p_limit  the most due rows that it reads, and the most that wait
-- Returns:    no row if there are fewer of both kinds
-- Tables:     log_jobs, those of job_position_v1 (read)
-- Locks:      none
create or replace function queen.job_counts_cut_v1(
    p_group queen.log_groups, p_partition_id uuid, p_limit bigint, p_now timestamptz
)
returns table (ready bigint, running bigint, retrying bigint, ready_is_cut boolean)
language plpgsql stable
rows 1
set enable_sort = off
as $$
declare
    c_at constant record := queen.job_position_v1(p_group, p_partition_id, p_now);
    c_floor constant timestamptz := (c_at.cursor).jobs_floor;
begin
    ready := (
        select count(*)
        from (
            select
            from queen.jobs_open_v1(p_group.id, p_partition_id, c_floor, p_now)
            limit p_limit
        ) as j
    );
    retrying := (
        select count(*)
        from (
            select
            from queen.jobs_open_v1(p_group.id, p_partition_id, p_now) as x
            where (x.leased_at is null) is true
            limit p_limit
        ) as j
    );
    if p_limit not in (ready, retrying) then
        return;
    end if;
    ready_is_cut := ready = p_limit;
    ready :=
        ready + greatest(c_at.last - c_at.leased, 0)
            - (
                select count(*)
                from (
                    select
                    from queen.log_jobs x
                    where x.group_id = p_group.id
                      and x.partition_id = p_partition_id
                      and x."offset" between c_at.leased + 1 and c_at.last
                    order by x."offset"
                ) as j
            );
    running := c_at.leased - c_at.committed
        + (
            select count(*)
            from queen.jobs_with_lease_v1(p_group.id, p_partition_id, c_floor) as j
            where j.due_at >= p_now
        );
    return next;
end
$$;
