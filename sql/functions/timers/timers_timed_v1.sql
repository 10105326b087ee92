-- timers_timed_v1: the timers of a queue that have a time. The others are the held jobs of flows.
--
-- The array keeps the queue in the order, so that the planner prefers log_timers_queue_due.
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_timed_v1(p_queue text)
returns setof queen.log_timers
language sql stable
as $$
    select t.* from queen.log_timers t where t.queue = any (array[p_queue]) and t.visible_at < 'infinity'
    order by t.queue, t.visible_at offset 0;
$$;
