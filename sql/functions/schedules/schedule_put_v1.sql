-- schedule_put_v1: creates or replaces a schedule, and creates its queue. A pause stays.
--
-- Parameters: p_cron, p_timezone, p_every_seconds  the timing: the first two, or the third
--             p_payload   as it is stored
--             p_first_at  the first time of p_cron from now on
--             p_if_match, p_if_none_match  as for schedule_meets_v1
--             p_same_at   its updated_at, if the caller found that only its encryption or its
--                 producer changes
-- Returns:    the row; none if a condition fails, or if p_first_at is needed and has passed. The
--             caller then looks again.
-- Raises:     QS001 timers_disabled when the switch for scheduling is off
-- Algorithm:  a due tick stays, and so does the next tick of the same timing. Otherwise the timing
--             starts after now and after the last tick, so no transaction id is used twice, even if
--             the clock was set back.
-- Tables:     schedules (insert, update, delete), those of log_queue_create_v1, system_state (read)
-- Locks, in order: the row of schedules, a new queues row
create or replace function queen.schedule_put_v1(
    p_queue text,
    p_key text,
    p_cron text,
    p_timezone text,
    p_every_seconds int,
    p_partition text,
    p_payload bytea,
    p_first_at timestamptz,
    p_if_match text default '',
    p_if_none_match text default '',
    p_skips_overlap boolean default false,
    p_same_at timestamptz default null
)
returns setof queen.schedules
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_old queen.schedules;
    v_new queen.schedules;
    v_after timestamptz;
    v_next timestamptz;
begin
    if not queen.switch_is_on_v1('timers_schedule_enabled') then
        raise exception 'timers_disabled: scheduling of timers is switched off'
            using errcode = 'QS001';
    end if;

    -- The loop repeats only if another call has created the schedule meanwhile.
    loop
        -- 1. Lock the row, and check the request's conditions.
        select *
        into v_old
        from queen.schedules schedule
        where schedule.queue = p_queue and schedule.key = p_key
        for update;
        exit when not queen.schedule_meets_v1(v_old.updated_at, p_if_match, p_if_none_match);

        -- 2. Choose the time of the next tick.
        if v_old.next_at <= clock_timestamp() and not v_old.paused
            or (v_old.cron, v_old.timezone, v_old.every_seconds) is not distinct from (
                p_cron, p_timezone, p_every_seconds)
        then
            v_next := v_old.next_at;
        else
            v_after := greatest(clock_timestamp(), v_old.last_tick_at);
            v_next := coalesce(
                date_trunc('second', v_after) + make_interval(secs => p_every_seconds), p_first_at);
            exit when v_next <= v_after;
        end if;

        -- 3. Update the row, or insert it.
        if v_old.key is not null then
            update queen.schedules schedule
            set cron = p_cron,
                timezone = p_timezone,
                every_seconds = p_every_seconds,
                partition = p_partition,
                payload = p_payload,
                next_at = v_next,
                updated_at = clock_timestamp(),
                attempts = 0,
                last_error = null,
                retry_at = case when schedule.paused then schedule.retry_at end,
                awaits_key = false,
                skips_overlap = p_skips_overlap,
                digest = case
                    when schedule.updated_at = p_same_at then queen.schedule_digest_v1(schedule)
                end,
                last_job_id = case
                    when p_skips_overlap and p_partition = 'Default' then schedule.last_job_id
                end
            where schedule.queue = p_queue and schedule.key = p_key
            returning schedule.*
            into v_new;
        else
            insert into queen.schedules as schedule (
                queue, key, cron, timezone, every_seconds, partition, payload, next_at,
                skips_overlap)
            values (p_queue, p_key, p_cron, p_timezone, p_every_seconds, p_partition, p_payload,
                    v_next, p_skips_overlap)
            on conflict
            do nothing
            returning schedule.*
            into v_new;
            continue when not found;
            -- A schedule that was made and has ticked since the look-up causes no conflict.
            delete from queen.schedules schedule
            where schedule.queue = p_queue
              and schedule.key = p_key
              and schedule.generation = v_new.generation
              and exists (
                  select
                  from queen.schedules earlier
                  where earlier.queue = p_queue
                    and earlier.key = p_key
                    and earlier.generation < v_new.generation
              );
            continue when found;
        end if;

        -- 4. Return the row, and create its queue if that is missing.
        return next v_new;
        perform queen.log_queue_create_v1(array[p_queue], p_adoptable => true);
        exit;
    end loop;
end
$$;
