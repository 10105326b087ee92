-- timers_by_key_v1: timers_scheduled_v1 in byte order of the keys, from a key on.
--
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_by_key_v1(p_queue text, p_from text)
returns setof queen.log_timers
language sql stable
as $$
    (
        select t.*
        from queen.timers_scheduled_v1(p_queue) as t
        where queen.timers_are_sparse_v1(p_queue) and t.timer_key >= p_from
        order by t.timer_key
    )
    union all
    (
        select t.*
        from queen.log_timers t
        where not queen.timers_are_sparse_v1(p_queue)
          and t.queue = p_queue
          and t.timer_key >= p_from
          and not queen.timer_is_held_v1(t.visible_at, t.deliver_at)
        order by t.timer_key
    );
$$;
