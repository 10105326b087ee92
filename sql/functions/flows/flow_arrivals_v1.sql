-- flow_arrivals_v1: all rows of flow_arrivals, found without reading those that the step has
-- deleted.
--
-- Tables:     flow_arrivals (read)
-- Locks:      none
create or replace function queen.flow_arrivals_v1()
returns table (tid tid, arrival queen.flow_arrivals)
language sql stable
as $$
    select n.*
    from queen.bookmark_writers_v1('flow_arrivals') as w
    cross join lateral (
        select x.ctid, x
        from queen.flow_arrivals x
        where x.written_by between w.low and w.high
        order by x.written_by
        offset 0
    ) as n;
$$;
