-- log_next_offset_v1: the offset that the next message of a partition would get.
--
-- Parameters: p_queue  the stored name
-- Tables:     queues, those of log_partition_named_v1 and log_partition_retired_v1 (read)
-- Locks:      none
create or replace function queen.log_next_offset_v1(p_queue text, p_partition text)
returns bigint
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select coalesce(
        max(coalesce(
            stored.last_offset,
            (queen.log_partition_retired_v1(queues.id, p_partition)).last_offset)) + 1,
        0)
    from queen.queues
    left join lateral queen.log_partition_named_v1(queues.id, p_partition) as stored on true
    where queues.name = p_queue;
$$;
