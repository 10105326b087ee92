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
    if p_queue.paused or v_opened_at > c_late or not queen.queue_has_jobs_v1(p_queue) then
        return;
    end if;
    v_resting_at :=
        queen.queue_idle_oldest_v1(p_queue.id)
            + make_interval(secs => greatest(p_queue.delayed_processing, p_queue.window_buffer));
    if (v_resting_at is null
        and not exists (select from queen.log_listed_v1(p_queue.id, 0))
        and not exists (select from queen.missed_jobs_v2(p_queue.id)))
        or (select m.pop from queen.maintenance_get_v1() as m)
    then
        return;
    end if;
    v_opened_at := greatest(
        v_opened_at,
        (
            select s.updated_at
            from queen.system_state s
            where s.key = 'pop_maintenance_mode'
        ));
    for consumer_group in
        select g.consumer_group
        from (select) as one
        left join queen.job_groups_v1(p_queue.id) as g on true
        where p_group is null or g.consumer_group = p_group
    loop
        v_group := queen.job_group_v1(p_queue.id, consumer_group);
        since := greatest(
            v_opened_at, v_group.sought_at, queen.group_polled_at_v1(v_group, c_late, c_now));
        continue when since > c_late;
        exit when queen.sqs_is_redrive_target_v1(p_queue.name);
        v_room := queen.group_room_v1(p_queue, consumer_group, c_late);
        continue when v_room.reason <> 'max_concurrency' or v_room.limited_until is not null;
        if v_room.reason = 'max_concurrency' then
            since := greatest(
                since,
                (select max(w.seen_at) from queen.workers_of_v1(p_queue.id, consumer_group) as w));
            continue when since > c_late;
        end if;
        select *
        into v_missed
        from queen.missed_jobs_v2(p_queue.id) as m
        where m.group_id = v_group.id and m.missed_at > since;
        since := greatest(
            since,
            least(
                c_now, v_missed.missed_since,
                case
                    when v_room.reason = 'max_concurrency'
                        then queen.job_ready_since_v1(p_queue.id, consumer_group)
                end,
                (
                    select u.ready_at
                    from queen.queue_unread_v1(p_queue) as u
                    where v_group.id = 0
                ),
                (
                    select v_resting_at
                    from queen.groups_idle_v1(p_queue.id) as i
                    where i.consumer_group = v_group.consumer_group and i.pending > 0
                ),
                (
                    select min(c.ready_at)
                    from queen.why_cursors_v2(p_queue.id, c_now) as c
                    where c.consumer_group = v_group.consumer_group
                )));
        continue when since > c_late;
        ready := (queen.job_counts_v1(p_queue.id, consumer_group)).ready;
        if ready > 0
            or (v_missed.missed_at is not null
                and not exists (
                    select
                    from queen.workers_of_v1(p_queue.id, consumer_group) as w
                    where w.state = 'working' and w.seen_at > v_missed.missed_at
                ))
        then
            return next;
        end if;
    end loop;
end
$$;
