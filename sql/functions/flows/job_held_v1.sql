-- job_held_v1: how many jobs of a queue wait for their key.
--
-- Parameters: p_limit  the most that it counts; NULL = all
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.job_held_v1(p_queue text, p_limit bigint)
returns bigint
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off
set enable_incremental_sort = off
as $$
declare
    c_now constant timestamptz := clock_timestamp();
begin
    -- The array keeps the queue in the order. Unlike timers_held_v1, this reads only the index
    -- log_timers_held.
    return (
        select count(*)
        from (
            select
            from queen.log_timers t
            where t.queue = any (array[p_queue])
              and queen.timer_is_held_v1(t.visible_at, t.deliver_at, c_now)
            order by t.queue, t.deliver_at
            limit p_limit
        ) as h
    );
end
$$;
