-- queue_retained_v1: the bytes of a queue's segments and of its groups' copies, for reports.
--
-- Returns:    one row. The queue's own bytes are the keeper's count if it has retentionBytes. All
--             others are the last estimate of the roll-up.
-- Tables:     queue_bytes, queue_usage, those of served_groups_v1 (read)
-- Locks:      none
create or replace function queen.queue_retained_v1(p_queue queen.queues)
returns table (bytes bigint)
language sql stable
as $$
    select sum(
        coalesce(
            (select counted.bytes from queen.queue_bytes_v1(served.serving_id) as counted
             where counted.is_complete),
            (select usage.bytes from queen.queue_usage usage
             where usage.queue_id = served.serving_id),
            0))::bigint
    from queen.served_groups_v1(p_queue) as served;
$$;
