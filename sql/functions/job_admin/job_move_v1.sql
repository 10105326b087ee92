-- job_move_v1: gives a scheduled, held or retrying job another time.
--
-- Parameters: p_source, p_id, p_number  its place
--             p_at, p_delay_us  the time is the later of p_at, written as in a place, and the end
--                 of the delay
-- Returns:    state  afterwards, or NULL if it has left that place
-- Tables:     those of job_timer_move_v1 and job_run_v1
-- Locks, in order: its timer, its row of flow_jobs; or those of job_run_v1
create or replace function queen.job_move_v1(
    p_queue_id uuid,
    p_group text,
    p_source text,
    p_id uuid,
    p_number bigint,
    p_at bigint,
    p_delay_us bigint,
    out changed boolean,
    out state text
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_group constant queen.log_groups := queen.job_group_v1(p_queue_id, p_group);
    c_now constant timestamptz := clock_timestamp();
    c_at constant timestamptz := greatest(
        queen.job_time_v1(p_at), c_now + p_delay_us * interval '1 microsecond');
    v_timer record;
begin
    changed := false;
    if p_source = 'log' then
        changed := queen.job_run_v1(c_group, p_id, array[p_number], c_at) > 0;
        perform queen.flow_offsets_settle_v1(p_id, array[p_number], array[p_number]);
    elsif p_source = 'timer' then
        select t.*
        into v_timer
        from queen.job_timer_v1(p_queue_id, p_id, p_number) as k
        cross join lateral (
            select x.ctid as tid, x.message_id, x.in_flow
            from queen.log_timers x
            where x.queue = k.queue and x.timer_key = k.timer_key
            limit 1
            for update
        ) as t
        where t.message_id = p_id;
        if not found then
            return;
        elsif v_timer.in_flow
            and (select f.state from queen.flow_jobs f where f.message_id = p_id) = 'open'
        then
            state := 'ready'; -- its key has released it
            return;
        end if;
        perform queen.job_timer_move_v1(v_timer.tid, c_at);
        changed := true;
        p_number := queen.job_number_v1(c_at);
    end if;
    state := (queen.job_status_v1(c_group, p_source, p_id, p_number, clock_timestamp())).state;
end
$$;
