-- schedules_next_v1: when a keeper has to look at the schedules next.
--
-- Parameters: p_ahead_ms  as for log_timers_fire_v2
--             p_has_key   as for schedules_due_v1
-- Returns:    first_at  the earliest visible_at, or next_at of a schedule that awaits a keeper with
--                 a key
--             wait_us   microseconds until then; 0 = now. Both are NULL if there is none, or firing
--                 is switched off.
-- Tables:     schedules, system_state (read)
-- Locks:      none
create or replace function queen.schedules_next_v1(
    p_ahead_ms int,
    p_has_key boolean,
    out first_at timestamptz,
    out wait_us bigint
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_until constant timestamptz := c_now + p_ahead_ms * interval '1 ms';
    v_first timestamptz := queen.schedules_first_v1(c_until);
begin
    if p_has_key then
        v_first := least(
            v_first,
            (
                select s.next_at
                from queen.schedules s
                where s.awaits_key
                order by s.next_at
                limit 1
            ));
    end if;
    if v_first is not null and queen.switch_is_on_v1('timers_fire_enabled') then
        first_at := v_first;
        wait_us := greatest(ceil(extract(epoch from v_first - c_now) * 1000000), 0);
    end if;
end
$$;
