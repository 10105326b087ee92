-- schedules_first_v1: the earliest visible_at of all schedules, found from a bookmark.
--
-- Returns:    NULL if none is due up to p_upto
-- Tables:     schedules (read)
-- Locks:      none
create or replace function queen.schedules_first_v1(p_upto timestamptz)
returns timestamptz
language plpgsql stable strict
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
declare
    v_from timestamptz := (queen.bookmark_v1('schedules')).place;
    v_first timestamptz;
begin
    if v_from is null then
        v_from := '-infinity';
    else
        select least(v_from, min(s.visible_at))
        into v_from
        from queen.bookmark_writers_v1('schedules') as w
        cross join lateral (
            select x.visible_at
            from queen.schedules x
            where x.written_by between w.low and w.high and x.visible_at < v_from
            order by x.written_by
        ) as s;
    end if;
    select s.visible_at
    into v_first
    from queen.schedules s
    where s.visible_at between v_from and p_upto
    order by s.visible_at
    limit 1;
    perform queen.bookmark_set_v1('schedules', coalesce(v_first, greatest(v_from, p_upto))::text);
    return v_first;
end
$$;
