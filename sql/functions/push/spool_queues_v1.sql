-- spool_queues_v1: what the drain of the spool must know about these queues, which need not exist
-- yet.
--
-- Returns:    a row for each element, in their order.
--             needs_key: it is encrypted
--             dedups: it has a dedup window
--             is_ordered: it exists, and is no job queue
--             byte_limit: of queue_byte_limit_v1
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.spool_queues_v1(p_queues text[])
returns table (needs_key boolean, spread int, dedups boolean, is_ordered boolean, byte_limit bigint)
language sql stable
as $$
    select u.place - 1 in (select queen.queues_need_key_among_v1(p_queues)),
           queen.queue_spread_v1(u.name),
           coalesce(
               (
                   select q.dedup_window_seconds > 0
                   from queen.queues q
                   where q.name = u.name
               ),
               true),
           (
               select queen.spread_in_effect_v1(q.spread, q.lease_scope) >= 0
               from queen.queues q
               where q.name = u.name
           ) is true,
           coalesce(
               (select queen.queue_byte_limit_v1(q) from queen.queues q where q.name = u.name), 0)
    from unnest(p_queues) with ordinality as u (name, place)
    order by u.place;
$$;
