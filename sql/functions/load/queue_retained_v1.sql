-- queue_retained_v1: the bytes of a queue's segments, for reports.
--
-- Returns:    one row, with the keeper's count if the queue has retentionBytes, and otherwise the
--             last estimate of the roll-up
-- Tables:     queue_bytes, queue_usage (read)
-- Locks:      none
create or replace function queen.queue_retained_v1(p_queue_id uuid)
returns table (bytes bigint)
language sql stable
as $$
    select coalesce(
        (select counted.bytes from queen.queue_bytes_v1(p_queue_id) as counted
         where counted.is_complete),
        (select usage.bytes from queen.queue_usage usage where usage.queue_id = p_queue_id),
        0);
$$;
