-- job_timer_move_v1: gives a scheduled or held job another time. One in a flow still waits for its
-- key.
--
-- Tables:     log_timers (update), those of flow_job_move_v1
-- Locks:      the caller holds the timer
create or replace function queen.job_timer_move_v1(p_tid tid, p_at timestamptz)
returns void
language plpgsql
as $$
declare
    v_timer queen.log_timers;
begin
    update queen.log_timers t
    set deliver_at = p_at, visible_at = p_at, updated_at = clock_timestamp()
    where t.ctid = p_tid
    returning t.*
    into v_timer;
    if v_timer.in_flow then
        perform queen.flow_job_move_v1(v_timer.message_id, v_timer);
    end if;
end
$$;
