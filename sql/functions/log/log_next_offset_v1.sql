-- log_next_offset_v1: the offset that the next message of a partition would get.
--
-- Parameters: p_queue  the stored name
-- Tables:     queues, those of log_partition_named_v1 (read)
-- Locks:      none
create or replace function queen.log_next_offset_v1(p_queue text, p_partition text)
returns bigint
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select coalesce(max(stored.last_offset) + 1, 0)
    from queen.queues, queen.log_partition_named_v1(queues.id, p_partition) as stored
    where queues.name = p_queue;
$$;
