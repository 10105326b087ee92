-- timer_id_is_free_v1: whether a timer is an undelayed job of a flow that has outwaited its dedup
-- window.
--
-- Algorithm:  it is not inlined, so a push that repeats no timer pays nothing for it.
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timer_id_is_free_v1(p_queue text, p_key text, p_window_seconds int)
returns boolean
language plpgsql stable
as $$
begin
    return (
            select t.in_flow
            and t.undelayed
            and t.deliver_at < now() - make_interval(secs => p_window_seconds)
            from queen.log_timers t
            where t.queue = p_queue collate "C" and t.timer_key = p_key collate "C"
        ) is true;
end
$$;
