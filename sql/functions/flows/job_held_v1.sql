-- job_held_v1: how many jobs of a queue wait for their key.
--
-- Parameters: p_limit  the most that it counts; NULL = all
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.job_held_v1(p_queue text, p_limit bigint)
returns bigint
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off
set enable_sort = off set enable_incremental_sort = off
as $$
begin
    -- The array keeps the queue in the order, so that only log_timers_queue_due can serve it.
    return (select count(*)
            from (select from queen.log_timers t where t.queue = any (array[p_queue]) and t.visible_at >= 'infinity'
                  order by t.queue, t.visible_at limit p_limit) as h);
end
$$;
