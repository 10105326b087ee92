-- flow_lists_take_v1: the lists that may have rows, with a batch of flow_arrivals added.
--
-- Returns:    has_grown  the caller must store it
-- Tables:     flow_arrivals (delete), flow_lists (read)
-- Locks:      the caller holds the advisory lock
create or replace function queen.flow_lists_take_v1()
returns table (list queen.flow_lists, has_grown boolean)
language plpgsql
as $$
declare
    c_batch constant int := 20000;
    v_snapshot pg_snapshot;
    v_arrivals queen.flow_arrivals[];
begin
    with taken as (
        delete from queen.flow_arrivals a
        where a.ctid = any (array(select n.tid from queen.flow_arrivals_v1() as n limit c_batch))
        returning a as arrival
    )
    select array_agg(t.arrival), pg_current_snapshot()
    into v_arrivals, v_snapshot
    from taken t;
    if coalesce(cardinality(v_arrivals), 0) < c_batch then
        perform queen.bookmark_set_v1('flow_arrivals', p_place => null, p_snapshot => v_snapshot);
    end if;
    return query
    select row(
               concat(p.watch, '/', p.partition_id), max(p.written_at),
               coalesce(max(p.served_at), '-infinity'), p.watch, p.partition_id, range_agg(p.span),
               max(p.resume_from), coalesce(max(p.changes), 0))::queen.flow_lists,
           bool_or(p.written_at is null)
    from (
        select l.watch, l.partition_id, s.span, l.written_at, l.served_at, l.resume_from, l.changes
        from queen.flow_lists_v1() as l
        left join lateral unnest(l.numbers) as s (span) on true
        union all
        select a.watch, a.partition_id, a.numbers, null, null, null, null
        from unnest(v_arrivals) as a
    ) as p
    group by p.watch, p.partition_id
    having count(p.span) > 0;
end
$$;
