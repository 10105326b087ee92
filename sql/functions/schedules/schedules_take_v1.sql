-- schedules_take_v1: locks the schedules that are still as schedules_due_v1 returned them.
--
-- Parameters: p_queues, p_keys, p_versions  aligned
-- Returns:    for each locked row, its ordinal (1-based) and its place
-- Tables:     schedules (read)
-- Locks:      rows of schedules, never waiting
create or replace function queen.schedules_take_v1(
    p_queues text[], p_keys text[], p_versions bigint[]
)
returns table (ordinal int, place tid)
language sql
set enable_sort = off
as $$
    select u.ord::int, s.ctid
    from unnest(p_queues, p_keys, p_versions) with ordinality as u (queue, key, version, ord)
    cross join lateral (
        select x.ctid, x.xmin
        from queen.schedules x
        where x.queue = u.queue and x.key = u.key
        order by x.generation desc
        limit 1
        for update skip locked
    ) as s
    where s.xmin::text::bigint = u.version;
$$;
