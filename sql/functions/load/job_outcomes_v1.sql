-- job_outcomes_v1: what has become of the jobs that a group took last.
--
-- Parameters: p_partition_id  the queue's job partition
-- Returns:    failed  dead, dropped, or open after a failure or an expired lease
--             completed  with neither a row nor a dead letter.
--             Cancelled jobs, and open ones that have not failed, count as neither.
-- Algorithm:  the sample is a range of offsets, so it needs no counter and suits any rate of jobs
--             and any retry pause.
--             It grows with the running first attempts. Otherwise it might hold only those, and the
--             failures that were quicker than they are.
-- Tables:     log_consumers, log_jobs, those of job_letters_at_v1 (read)
-- Locks:      none
create or replace function queen.job_outcomes_v1(
    p_group queen.log_groups, p_partition_id uuid, out failed bigint, out completed bigint
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
declare
    c_least constant int := 20;
    c_per_running constant int := 10;
    c_now constant timestamptz := clock_timestamp();
    v_cursor queen.log_consumers;
    v_size bigint;
    v_from bigint;
begin
    select *
    into v_cursor
    from queen.log_cursor_v1(p_partition_id, p_group.consumer_group) as c
    where c.epoch >= p_group.id;
    if not found then
        select 0, 0 into failed, completed;
        return;
    end if;
    select least(
        c_least + c_per_running * count(*), v_cursor.total_consumed, v_cursor.committed + 1)
    into v_size
    from queen.jobs_with_lease_v1(p_group.id, p_partition_id, c_now) as j
    where j.due_at >= c_now and j.ended_at is null;
    v_from := v_cursor.committed - v_size + 1;

    select count(distinct s."offset") filter (where s.has_failed),
           v_size - count(distinct s."offset")
    into failed, completed
    from (
        (
            select j."offset",
                   j.reason = 'dropped'
                   or j.due_at < 'infinity'
                   and j.failures + queen.job_expiries_v1(j, c_now) > 0 as has_failed
            from queen.log_jobs j
            where j.group_id = p_group.id
              and j.partition_id = p_partition_id
              and j."offset" between v_from and v_cursor.committed
            order by j."offset"
        )
        union all
        select l."offset", true
        from queen.job_letters_at_v1(
            p_group.consumer_group, p_partition_id, v_from, v_cursor.committed) as l
    ) as s;
end
$$;
