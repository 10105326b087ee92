-- groups_idle_v1: the figures of each group of a queue in its resting partitions.
--
-- Returns:    cursors includes those that are not made yet
-- Tables:     those of queue_idle_v1
-- Locks:      none
create or replace function queen.groups_idle_v1(p_queue_id uuid)
returns table (consumer_group text, cursors bigint, pending bigint, partitions_pending bigint, has_consumed boolean,
               active_at timestamptz)
language sql stable
as $$
    select g.consumer_group, coalesce(i.partitions, r.partitions), coalesce(i.pending, 0), coalesce(i.partitions_pending, 0),
           r.has_consumed, r.active_at
    from queen.log_groups g
    cross join lateral queen.queue_rest_v1(p_queue_id, g.id) as r
    left join lateral queen.queue_idle_v1(p_queue_id, g.consumer_group) as i on g.cursors_from is not null
    where g.queue_id = p_queue_id;
$$;
