-- timers_next_v1: the position of the first of timers_due_v2; NULL = there is none.
--
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_next_v1(
    p_queue text, p_from queen.timer_position, p_upto timestamptz
)
returns queen.timer_position
language plpgsql stable
set enable_sort = off set enable_incremental_sort = off
as $$
begin
    if p_from.visible_at > p_upto then
        return null;
    end if;
    return (
        select (t.visible_at, t.updated_at, t.message_id, t.queue)::queen.timer_position
        from queen.timers_due_v2(p_queue, p_from, p_upto) as t
        limit 1
    );
end
$$;
