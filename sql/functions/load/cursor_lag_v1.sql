-- cursor_lag_v1: how far the cursors of a partition are behind.
--
-- Parameters: p_group  one consumer group; NULL = all
-- Returns:    a row per cursor, as log_cursors_v1. head: its first pending offset; lag: messages from there on;
--             oldest: when the head was pushed, which costs a look-up when it is asked for
-- Tables:     log_partitions, log_segments, those of log_cursors_v1 (read)
-- Locks:      none
create or replace function queen.cursor_lag_v1(p_partition_id uuid, p_group text default null)
returns table (partition_id uuid, partition text, consumer_group text, cursor queen.log_consumers, head bigint, lag bigint,
               oldest timestamptz, newest timestamptz)
language sql stable
as $$
    select p.id, p.name, c.consumer_group, c.cursor, w.head, greatest(p.last_offset - w.head + 1, 0),
           case when p.last_offset >= w.head then (select h.created_at from queen.log_head_v1(p.id, w.head) as h) end,
           p.last_created_at
    from queen.log_partition_v1(p_partition_id) as p
    cross join lateral queen.log_cursors_v1(row(p.*)) as c
    cross join lateral (select greatest(c.committed + 1, p.log_start) as head) as w
    where p_group is null or c.consumer_group = p_group
    offset 0;
$$;
