-- bookmark_writers_v1: the transactions whose rows the caller can see, and the scan that set a
-- bookmark could not.
--
-- Returns:    ranges of ids, which include both ends and do not overlap. Without a bookmark, one
--             range has all ids.
-- Algorithm:  a transaction that stays open is left out until it ends, so its rows are not read
--             again and again.
--             Ids of the future are left out too, because a restored table may be full of them.
-- Tables:     none
-- Locks:      none
create or replace function queen.bookmark_writers_v1(p_name text)
returns table (low xid8, high xid8)
language plpgsql stable
rows 2
as $$
declare
    c_bookmark constant record := queen.bookmark_v1(p_name);
    c_now constant pg_snapshot := pg_current_snapshot();
    c_own constant xid8 := pg_current_xact_id_if_assigned();
begin
    if c_bookmark.snapshot is null then
        return query select '0'::xid8, '9223372036854775807'::xid8;
        return;
    end if;
    low := pg_snapshot_xmax(c_bookmark.snapshot);
    high := (pg_snapshot_xmax(c_now)::text::bigint - 1)::text;
    if low <= high then
        return next;
    end if;
    return query
    select x.id, x.id
    from unnest(
        array(select pg_snapshot_xip(c_bookmark.snapshot))
            || array[nullif(c_bookmark.own_xid, c_own), c_own]) as x (id)
    where x.id not between low and high and (x.id = c_own or pg_visible_in_snapshot(x.id, c_now));
end
$$;
