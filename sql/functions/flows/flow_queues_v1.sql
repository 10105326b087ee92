-- flow_queues_v1: all rows of flow_queues. It skips backwards from each to the next, and so reads
-- no old version.
--
-- Tables:     flow_queues (read)
-- Locks:      none
create or replace function queen.flow_queues_v1()
returns setof queen.flow_queues
language sql stable
as $$
    with recursive found as (
        (
            select x.*
            from queen.flow_queues x
            order by x.queue desc, x.written_at desc
            limit 1
        )
        union all
        select n.*
        from found f
        cross join lateral (
            select x.*
            from queen.flow_queues x
            where x.queue < f.queue
            order by x.queue desc, x.written_at desc
            limit 1
        ) as n
    )
    select *
    from found;
$$;
