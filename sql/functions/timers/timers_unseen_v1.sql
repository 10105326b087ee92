-- timers_unseen_v1: the timers up to a time that were set or moved up since a bookmark.
--
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_unseen_v1(p_bookmark text, p_upto timestamptz)
returns setof queen.timer_position
language plpgsql stable
set enable_sort = off set enable_incremental_sort = off
as $$
begin
    return query
    select t.*
    from queen.bookmark_writers_v1(p_bookmark) as w
    cross join lateral (
        select x.visible_at, x.updated_at, x.message_id, x.queue
        from queen.log_timers x
        where x.written_by between w.low and w.high and x.visible_at <= p_upto
        order by x.written_by
    ) as t;
end
$$;
