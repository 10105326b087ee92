-- timers_scheduled_v1: the timers of a queue, except its held jobs.
--
-- The arrays keep the queue in the order, so that the planner prefers log_timers_queue_due and
-- log_timers_held.
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_scheduled_v1(p_queue text)
returns setof queen.log_timers
language sql stable
as $$
    (
        select t.*
        from queen.log_timers t
        where t.queue = any (array[p_queue]) and t.visible_at < 'infinity'
        order by t.queue, t.visible_at
        offset 0
    )
    union all
    (
        select t.*
        from queen.log_timers t
        where t.queue = any (array[p_queue])
          and not isfinite(t.visible_at)
          and t.deliver_at > statement_timestamp()
        order by t.queue, t.deliver_at
        offset 0
    );
$$;
