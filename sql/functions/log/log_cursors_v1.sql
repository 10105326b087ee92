-- log_cursors_v1: where the groups stand in a partition, including those whose cursor is not made
-- yet.
--
-- Returns:    a row per group; all fields of `cursor` are NULL if it is not made. `committed` is
--             behind any cleared messages, and behind set-aside ones that are next.
-- Tables:     log_groups, log_consumers, those of log_cursor_start_v1 and log_cleared_v1 (read)
-- Locks:      none
create or replace function queen.log_cursors_v1(p_partition queen.log_partitions)
returns table (group_id bigint, consumer_group text, committed bigint, cursor queen.log_consumers)
language sql stable
as $$
    select g.id, g.consumer_group,
           greatest(
               coalesce(
                   c.committed,
                   queen.log_cursor_start_v1(p_partition, g.cursors_from, g.cursors_epoch)),
               k.upto,
               queen.set_aside_end_v1(
                   c.set_aside, greatest(c.committed + 1, p_partition.log_start))),
           row(c.*)::queen.log_consumers
    from queen.log_groups g
    cross join queen.log_cleared_v1(p_partition.queue_id, p_partition.id) as k
    left join lateral queen.log_cursor_v1(p_partition.id, g.consumer_group) as c on c.epoch >= g.id
    where g.queue_id = p_partition.queue_id
      and (c.partition_id is not null or g.cursors_from is not null);
$$;
