-- groups_idle_v1: the figures of each group of a queue in its resting partitions.
--
-- Returns:    cursors includes those that are not made yet
-- Tables:     those of queue_rest_v1
-- Locks:      none
create or replace function queen.groups_idle_v1(p_queue_id uuid)
returns table (
    consumer_group text,
    cursors bigint,
    pending bigint,
    partitions_pending bigint,
    has_consumed boolean,
    active_at timestamptz
)
language sql stable
as $$
    select r.consumer_group,
           case when r.follows then r.all_partitions else r.partitions end,
           case when r.follows then r.pending else 0 end,
           case when r.follows then r.partitions_pending else 0 end,
           r.has_consumed, r.active_at
    from queen.queue_rest_v1(p_queue_id) as r
    where r.consumer_group is not null;
$$;
