-- timers_are_sparse_v1: whether a queue has few scheduled timers, and more held jobs.
--
-- The indexes that order lists of timers include the held jobs. Such a list then sorts
-- timers_scheduled_v1 instead.
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_are_sparse_v1(p_queue text)
returns boolean
language plpgsql stable
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    c_most constant bigint := queen.flow_count_limit_v1();
    v_timed bigint;
begin
    if queen.job_held_v1(p_queue, 1) = 0 then
        return false;
    end if;
    v_timed := (
        select count(*) from (select from queen.timers_scheduled_v1(p_queue) limit c_most) as t
    );
    return v_timed < c_most and queen.job_held_v1(p_queue, v_timed + 1) > v_timed;
end
$$;
