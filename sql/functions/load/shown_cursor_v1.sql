-- shown_cursor_v1: cursor_lag_v1 of one group, by a partition of the visible queue.
--
-- Parameters: p_serving  of served_groups_v1
-- Returns:    no row if the group has no position there
--             stored_id  the partition that has the cursor; NULL if a filtered group has had no
--                 match in it
--             head  an offset of the visible queue: the next match, or else the next to be judged
-- Tables:     those of cursor_lag_v1 and filter_cursor_v1 (read)
-- Locks:      none
create or replace function queen.shown_cursor_v1(
    p_serving queen.queues, p_partition_id uuid, p_group text
)
returns table (
    stored_id uuid,
    group_id bigint,
    cursor queen.log_consumers,
    head bigint,
    lag bigint,
    unread bigint,
    consumed bigint,
    running bigint,
    oldest timestamptz,
    ready_at timestamptz
)
language sql stable
as $$
    select own.partition_id, own.group_id, own.cursor, own.head, own.lag, own.unread, own.consumed,
           own.running, own.oldest, own.ready_at
    from queen.cursor_lag_v1(p_partition_id, p_group) as own
    where p_serving.filter_of is null
    union all
    select *
    from queen.filter_cursor_v1(p_serving.id, p_partition_id, p_group)
    where p_serving.filter_of is not null;
$$;
