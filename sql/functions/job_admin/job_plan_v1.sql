-- job_plan_v1: what cancelling or running all jobs in a state would do.
--
-- Parameters: p_cause  of dlq_cause_v1, for dead or retrying jobs; '' = all
-- Returns:    jobs  how many it would change
--             skipped  the others: dead letters without a payload, ready messages that the group
--                 reads in order, or jobs that delayedProcessing holds and that the action cannot
--                 change
-- Tables:     those of job_counts_v1
-- Locks:      none
create or replace function queen.job_plan_v1(
    p_queue_id uuid,
    p_group text,
    p_state text,
    p_action text,
    p_cause text,
    out jobs bigint,
    out skipped bigint
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_group constant queen.log_groups := queen.job_group_v1(p_queue_id, p_group);
    c_jobs constant uuid := queen.job_partition_of_v1(p_queue_id);
    c_now constant timestamptz := clock_timestamp();
    v_delayed record;
begin
    skipped := 0;
    select coalesce(sum(d.jobs), 0) as jobs,
           coalesce(sum(d.jobs) filter (where d.partition_id = c_jobs), 0) as plain
    into v_delayed
    from queen.jobs_delayed_v1(c_group, c_now) as d
    where p_state in ('scheduled', 'ready');
    if p_state = 'scheduled' then
        jobs := case
            when p_action = 'cancel' and queen.job_delayed_cancels_v1(p_queue_id, p_group)
                then v_delayed.plain
            else 0
        end;
        skipped := v_delayed.jobs - jobs;
        jobs := jobs + queen.job_scheduled_v1(p_queue_id);
    elsif p_state = 'held' then
        jobs := queen.job_held_v1(
            (select q.name from queen.queues q where q.id = p_queue_id), null);
    elsif p_state = 'retrying' and p_cause <> '' then
        jobs := queen.job_retries_by_cause_v1(c_group, p_cause, c_now);
    elsif p_state = 'retrying' then
        jobs := (queen.job_counts_v1(p_queue_id, p_group)).retrying;
    elsif p_state = 'dead' and p_cause <> '' then
        select *
        into jobs, skipped
        from queen.job_dead_by_cause_v1(c_group, p_cause);
    elsif p_state = 'dead' then
        select coalesce(sum(d.letters - d.unreadable), 0), coalesce(sum(d.unreadable), 0)
        into jobs, skipped
        from queen.job_dead_v1(c_group, c_now) as d;
    else
        jobs := (
            select count(*)
            from queen.log_jobs j
            where j.group_id = nullif(c_group.id, 0) and queen.job_state_v1(j, c_now) = p_state
        );
    end if;
    if p_state = 'ready' then
        jobs := jobs
            + coalesce(
                (
                    select p.last - p.committed - v_delayed.plain
                        - (
                            select count(*)
                            from queen.log_jobs j
                            where j.group_id = c_group.id
                              and j.partition_id = c_jobs
                              and j."offset" > p.committed
                        )
                    from queen.job_position_v1(c_group, c_jobs, c_now) as p
                    where queen.job_cursor_is_v1(c_jobs, p_group)
                ),
                0);
        skipped := greatest((queen.job_counts_v1(p_queue_id, p_group)).ready - jobs, 0);
    end if;
end
$$;
