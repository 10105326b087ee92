-- timers_first_v1: the position of the timer that fires first, found from a bookmark.
--
-- Returns:    NULL if none is due up to p_upto
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_first_v1(p_upto timestamptz)
returns queen.timer_position
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_from queen.timer_position := (queen.bookmark_v1('timers')).place::queen.timer_position;
    v_first queen.timer_position;
begin
    if v_from is null then
        v_from := queen.timer_position_v1('-infinity');
    else
        v_from := least(
            v_from,
            (
                select t
                from queen.timers_unseen_v1('timers', v_from.visible_at) as t
                order by t.visible_at, t.updated_at, t.message_id
                limit 1
            ));
    end if;
    v_first := queen.timers_next_v1(null, v_from, p_upto);
    perform queen.bookmark_set_v1(
        'timers', coalesce(v_first, greatest(v_from, queen.timer_position_v1(p_upto)))::text);
    return v_first;
end
$$;
