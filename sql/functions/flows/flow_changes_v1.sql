-- flow_changes_v1: all rows of flow_changes, found without reading those that the step has deleted.
--
-- Tables:     flow_changes (read)
-- Locks:      none
create or replace function queen.flow_changes_v1()
returns table (tid tid, change queen.flow_changes)
language sql stable
as $$
    select n.*
    from queen.bookmark_writers_v1('flow_changes') as w
    cross join lateral (
        select x.ctid, x
        from queen.flow_changes x
        where x.written_by between w.low and w.high
        order by x.written_by
        offset 0
    ) as n;
$$;
