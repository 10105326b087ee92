-- job_counts_v2: how many jobs a group has in each state.
--
-- Parameters: p_group  NULL = the queue has none
--             p_limit  of job_counts_cut_v1; NULL = none
--             p_held_apart  the caller counts the held jobs. For SQS they are scheduled ones.
-- Returns:    at_least  the states whose counts the limit has cut short. completed is then NULL.
-- Algorithm:  ready, running and retrying are the figures of queue_depth_v1, but the message of
--             job_pausing_v1 is retrying. Whatever is stored and in no other state is completed.
--             A replay whose original is gone is the only job with a row that is not stored.
-- Tables:     cancelled_timers, log_jobs, those of queue_idle_v1, partition_load_v2 and the job
--             functions called (read)
-- Locks:      none
create or replace function queen.job_counts_v2(
    p_queue_id uuid,
    p_group text,
    p_limit bigint,
    p_held_apart boolean default false,
    out scheduled bigint,
    out ready bigint,
    out running bigint,
    out retrying bigint,
    out completed bigint,
    out dead bigint,
    out cancelled bigint,
    out at_least text[]
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
as $$
declare
    c_group constant queen.log_groups := queen.job_group_v1(p_queue_id, p_group);
    c_name constant text := coalesce(c_group.consumer_group, '');
    c_now constant timestamptz := clock_timestamp();
    v_cut record;
    v_rows record;
    v_dead record;
begin
    -- 1. In the partitions that have too many retries, count the open jobs only up to the limit.
    select coalesce(array_agg(log_partition.id), '{}') as ids,
           coalesce(sum(cut.ready), 0) as ready,
           coalesce(sum(cut.running), 0) as running,
           coalesce(sum(cut.retrying), 0) as retrying,
           array_remove(
               array[
                   case when bool_or(cut.ready_is_cut) then 'ready' end,
                   case when bool_or(cut.retrying = p_limit) then 'retrying' end],
               null) as states
    into v_cut
    from queen.job_group_partitions_v1(c_group) as log_partition (id),
         queen.job_counts_cut_v1(c_group, log_partition.id, p_limit, c_now) as cut
    where p_limit is not null;
    at_least := v_cut.states;

    -- 2. Add the figures of the resting partitions, and of the other active ones.
    select case when v_cut.ids = '{}' then sum(figures.total - figures.pending) end,
           sum(figures.ready) + v_cut.ready, sum(figures.processing) + v_cut.running,
           sum(figures.retrying) + v_cut.retrying
    into completed, ready, running, retrying
    from (
        select coalesce(idle.total, 0) as total,
               coalesce(idle.pending, 0) as pending,
               coalesce(idle.pending, 0) as ready,
               0 as processing,
               0 as retrying
        from queen.queue_idle_v1(p_queue_id, c_name) as idle
        union all
        select partition_load.total, partition_load.pending,
               greatest(partition_load.ready - partition_load.pausing, 0),
               partition_load.processing, partition_load.retrying + partition_load.pausing
        from (
                 select active.id
                 from queen.log_active_v1(p_queue_id) as active
                 where active.id <> all (v_cut.ids)
                 offset 0
             ) as uncut,
             queen.partition_load_v2(uncut.id, c_name, p_has_dead => false) as partition_load
    ) as figures;

    -- 3. Count the cancelled rows, the marks of held replays, and the rows whose original is gone.
    select coalesce(sum(stored.cancelled), 0) as cancelled,
           coalesce(sum(gone.cancelled), 0) as gone_cancelled,
           coalesce(sum(gone.open), 0) as gone_open,
           coalesce(sum(replays.held), 0) as held
    into v_rows
    from queen.job_group_partitions_v1(c_group) as log_partition (id)
    cross join lateral queen.job_position_v1(c_group, log_partition.id, c_now) as position
    cross join lateral (
        select count(*) as cancelled
        from queen.jobs_cancelled_v1(c_group.id, log_partition.id, position.first)
    ) as stored
    cross join lateral (
        select count(*) as held
        from queen.job_held_replays_v1(c_group.id, log_partition.id, position.first)
    ) as replays
    cross join lateral (
        select count(*) filter (where job.due_at = 'infinity') as cancelled,
               count(*) filter (where job.due_at < 'infinity') as open
        from queen.log_jobs job
        where job.group_id = c_group.id
          and job.partition_id = log_partition.id
          and job."offset" < position.first
          and job.blob is not null
    ) as gone;

    -- 4. Count the dead letters.
    select coalesce(sum(dead_letters.letters), 0) as letters,
           coalesce(sum(dead_letters.stored), 0) as stored,
           coalesce(sum(dead_letters.marked), 0) as marked
    into v_dead
    from queen.job_dead_v1(c_group, c_now) as dead_letters;

    -- 5. Count the scheduled jobs: those that delayedProcessing holds, and the timers.
    select coalesce(sum(delayed.jobs), 0)
    into scheduled
    from queen.jobs_delayed_v1(c_group, c_now) as delayed;
    ready := greatest(ready - scheduled, 0);
    scheduled := scheduled + queen.job_scheduled_v1(p_queue_id);
    if not p_held_apart then
        scheduled := scheduled
            + (
                select queen.job_held_v1(queue.name, queen.flow_count_limit_v1())
                from queen.queues queue
                where queue.id = p_queue_id
            );
    end if;

    -- 6. Correct the counts, so that each job is in one state.
    dead := v_dead.letters;
    completed := completed + v_rows.gone_open - v_rows.cancelled - v_dead.stored;
    cancelled := v_rows.cancelled + v_rows.gone_cancelled - v_dead.marked - v_rows.held
        + (
            select count(*)
            from queen.cancelled_timers timer
            where timer.queue_id = p_queue_id
        );
end
$$;
