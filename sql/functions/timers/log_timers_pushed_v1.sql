-- log_timers_pushed_v1: the rows of a queue's delayed pushes with one transaction id, in any
-- partition.
--
-- Tables:     log_timers (read), those of log_timers_waiting_v1
-- Locks:      none
create or replace function queen.log_timers_pushed_v1(p_queue text, p_hash bytea)
returns setof queen.log_timers
language sql stable
as $$
    select t.*
    from queen.log_timers_waiting_v1(p_queue, null, p_hash) as w
    cross join lateral (
        select *
        from queen.log_timers x
        where x.queue = p_queue collate "C" and x.timer_key = w.timer_key collate "C"
        limit 1
    ) as t;
$$;
