-- present_cursors_v1: log_cursors_v1 without the groups that only keep their place. Whatever sums
-- up a partition's groups, or waits for them, reads these. Only retention needs them all.
--
-- Tables:     those of log_cursors_v1 and cursor_is_absent_v1 (read)
-- Locks:      none
create or replace function queen.present_cursors_v1(p_partition queen.log_partitions)
returns table (group_id bigint, consumer_group text, committed bigint, cursor queen.log_consumers)
language sql stable
as $$
    select consumer.*
    from queen.log_cursors_v1(p_partition) as consumer
    cross join lateral queen.cursor_is_absent_v1(
        p_partition, consumer.consumer_group, consumer.cursor) as verdict
    where not verdict.is_absent;
$$;
