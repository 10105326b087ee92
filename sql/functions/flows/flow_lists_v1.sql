-- flow_lists_v1: all rows of flow_lists. It skips backwards from each to the next, and so reads no
-- old version.
--
-- Tables:     flow_lists (read)
-- Locks:      none
create or replace function queen.flow_lists_v1()
returns setof queen.flow_lists
language sql stable
as $$
    with recursive found as (
        (
            select x.*
            from queen.flow_lists x
            order by x.name desc, x.written_at desc
            limit 1
        )
        union all
        select n.*
        from found f
        cross join lateral (
            select x.*
            from queen.flow_lists x
            where x.name < f.name
            order by x.name desc, x.written_at desc
            limit 1
        ) as n
    )
    select *
    from found;
$$;
