-- lease_exhausts_v1: whether the end of a group's lease uses up maxDeliveries, so that the next claim retires its message.
--
-- Returns:    no row if it does not
--             outcome  'dead_letter' or 'dropped'
--             certain  false = only a pop for a single message retires it; see lease_expiries_v1
-- Tables:     queues, log_catalog, log_partitions, log_consumers (read)
-- Locks:      none
create or replace function queen.lease_exhausts_v1(p_group text, p_queue text, p_partition text)
returns table (outcome text, certain boolean)
language sql stable
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
    select case when q.dead_letter_queue or q.dlq_after_max_retries then 'dead_letter' else 'dropped' end,
           (c.sizing).alone_upto is not null
               or (queen.lease_expiries_v1(c.expiries, q.max_deliveries, h.head, c.attempt_offset, c.batch_end, null)).exhausted is true
    from queen.queues q
    cross join lateral queen.log_catalog_named_v1(q.id, p_partition) as k
    cross join lateral queen.log_partition_v1(k.id) as p
    cross join lateral queen.log_cursor_v1(k.id, p_group) as c
    cross join lateral (select greatest(c.committed + 1, p.log_start) as head) as h
    where q.name = p_queue and c.batch_end >= h.head and c.lease_conflated is not true
      and (queen.lease_expiries_v1(c.expiries, q.max_deliveries, h.head, c.attempt_offset, c.batch_end, 1)).exhausted;
$$;
