-- schedules_summary_v1: the state of a queue's schedules, from the 1,000 that are due first.
--
-- Returns:    {count, capped, paused, nextAt, overdue, lastError, fireEnabled}; lastError is that
--             of the most overdue one that has any
-- Tables:     schedules, system_state (read)
-- Locks:      none
create or replace function queen.schedules_summary_v1(p_queue text)
returns json
language sql stable
set enable_sort = off
as $$
    select json_build_object(
        'count', count(*),
        'capped', count(*) = 1000,
        'paused', count(*) filter (where s.paused),
        'nextAt', queen.time_text_v1(min(s.next_at) filter (where not s.paused))::json,
        'overdue', count(*) filter (where not s.paused and queen.schedule_is_overdue_v1(s.next_at)),
        'lastError', (array_agg(s.last_error order by s.next_at)
                          filter (where s.last_error is not null))[1],
        'fireEnabled', queen.switch_is_on_v1('timers_fire_enabled'))
    from (
        select x.next_at, x.last_error, x.paused
        from queen.schedules x
        where x.queue = p_queue and isfinite(x.next_at)
        order by x.next_at
        limit 1000
    ) as s;
$$;
