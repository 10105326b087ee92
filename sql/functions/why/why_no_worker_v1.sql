-- why_no_worker_v1: the groups of a job queue whose ready jobs nobody has polled for in a minute.
--
-- Parameters: p_group  NULL = all
-- Returns:    consumer_group  NULL = the queue has none; since  when that wait began
--             ready  0 if an age limit has deleted them all
-- Algorithm:  ../workers/README.md has the rule. The backlog is read only for a group without a
--             sign of a consumer.
-- Tables:     system_state, those of the functions called (read)
-- Locks:      none
create or replace function queen.why_no_worker_v1(p_queue queen.queues, p_group text default null)
returns table (consumer_group text, ready bigint, since timestamptz)
language plpgsql stable
rows 1
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_late constant timestamptz := c_now - interval '1 minute';
    v_opened_at timestamptz := greatest(p_queue.created_at, p_queue.reopened_at);
    v_resting_at timestamptz; -- when the first message of a resting partition became ready
    v_group queen.log_groups;
    v_room record;
    v_missed queen.group_losses;
begin
    -- 1. Skip a queue that is paused, has been open for under a minute, or is no job queue.
    if p_queue.paused or v_opened_at > c_late or not queen.queue_has_jobs_v1(p_queue) then
        return;
    end if;

    -- 2. Skip it too if it has no work and no missed jobs, or during pop maintenance.
    v_resting_at :=
        queen.queue_idle_oldest_v1(p_queue.id)
            + make_interval(secs => greatest(p_queue.delayed_processing, p_queue.window_buffer));
    if (v_resting_at is null
        and not exists (select from queen.log_listed_v1(p_queue.id, 0))
        and not exists (select from queen.missed_jobs_v2(p_queue.id)))
        or (select maintenance.pop from queen.maintenance_get_v1() as maintenance)
    then
        return;
    end if;

    -- 3. The minute starts again when pop maintenance ends.
    v_opened_at := greatest(
        v_opened_at,
        (
            select system_state.updated_at
            from queen.system_state
            where system_state.key = 'pop_maintenance_mode'
        ));

    -- 4. Judge each group. A queue without a group is judged once, with NULL as the group.
    for consumer_group in
        select job_group.consumer_group
        from (select) as one
        left join queen.job_groups_v1(p_queue.id) as job_group on true
        where p_group is null or job_group.consumer_group = p_group
    loop
        -- 4a. Skip a group with a seek or a sign of a consumer in the last minute. The dead-letter
        --     queue of an SQS queue needs no worker.
        v_group := queen.job_group_v1(p_queue.id, consumer_group);
        since := greatest(
            v_opened_at, v_group.sought_at, queen.group_polled_at_v1(v_group, c_late, c_now));
        continue when since > c_late;
        exit when queen.sqs_is_redrive_target_v1(p_queue.name);

        -- 4b. Skip a group that a pause or a rate limit holds. At maxConcurrency, any heartbeat is
        --     a sign of a consumer.
        v_room := queen.group_room_v1(p_queue, consumer_group, c_late);
        continue when v_room.reason <> 'max_concurrency' or v_room.limited_until is not null;
        if v_room.reason = 'max_concurrency' then
            since := greatest(
                since,
                (
                    select max(worker.seen_at)
                    from queen.workers_of_v1(p_queue.id, consumer_group) as worker
                ));
            continue when since > c_late;
        end if;

        -- 4c. The wait began no earlier than the first ready or missed job.
        select *
        into v_missed
        from queen.missed_jobs_v2(p_queue.id) as missed
        where missed.group_id = v_group.id and missed.missed_at > since;
        since := greatest(
            since,
            least(
                c_now, v_missed.missed_since,
                case
                    when v_room.reason = 'max_concurrency'
                        then queen.job_ready_since_v1(p_queue.id, consumer_group)
                end,
                (
                    select unread.ready_at
                    from queen.queue_unread_v1(p_queue) as unread
                    where v_group.id = 0
                ),
                (
                    select v_resting_at
                    from queen.groups_idle_v1(p_queue.id) as resting
                    where resting.consumer_group = v_group.consumer_group and resting.pending > 0
                ),
                (
                    select min(consumer.ready_at)
                    from queen.why_cursors_v2(p_queue.id, c_now) as consumer
                    where consumer.consumer_group = v_group.consumer_group
                )));
        continue when since > c_late;

        -- 4d. Report the group if a job is ready, or if it has missed one and no working worker has
        --     sent a heartbeat since.
        ready := (queen.job_counts_v1(p_queue.id, consumer_group)).ready;
        if ready > 0
            or (v_missed.missed_at is not null
                and not exists (
                    select
                    from queen.workers_of_v1(p_queue.id, consumer_group) as worker
                    where worker.state = 'working' and worker.seen_at > v_missed.missed_at
                ))
        then
            return next;
        end if;
    end loop;
end
$$;
