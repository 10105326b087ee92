-- log_timers_defer_v1: puts off the one timer that is due first and cannot be fired, so that it does not
-- hold up the others.
--
-- Parameters: p_error  why it failed; kept for whoever looks at the timer
-- Returns:    nothing
-- Algorithm:  pauses until log_timers_retry_at_v1; deliver_at stays as promised.
-- Tables:     log_timers (update)
-- Locks:      one log_timers row, never waiting
create or replace function queen.log_timers_defer_v1(p_error text)
returns void
language sql
as $$
    update queen.log_timers t
    set attempts = t.attempts + 1,
        last_error = left(p_error, 500),
        visible_at = queen.log_timers_retry_at_v1(t.attempts)
    from (select x.queue, x.timer_key
          from queen.log_timers x
          where x.visible_at between (select (queen.timers_first_v1(now())).visible_at) and now()
          order by x.visible_at, x.updated_at, x.message_id limit 1
          for update skip locked) as d
    where t.queue = d.queue and t.timer_key = d.timer_key;
$$;
