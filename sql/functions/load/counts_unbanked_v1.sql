-- counts_unbanked_v1: what was pushed and completed in a partition since its catalog row was last
-- counted.
--
-- Returns:    the pushed messages as group 0, and the completed ones of each group with a cursor
-- Tables:     log_partitions, log_groups, log_consumers (read)
-- Locks:      none
create or replace function queen.counts_unbanked_v1(p_counted queen.log_catalog)
returns table (group_id bigint, messages bigint)
language sql stable
as $$
    select 0::bigint,
           part.last_offset + 1 - coalesce(part.resumed_offset, part.first_offset, 0)
               - p_counted.pushed
    from queen.log_partition_v1(p_counted.id) as part
    union all
    select reader.id,
           consumer.completed
               - coalesce(p_counted.completed[array_position(p_counted.group_ids, reader.id)], 0)
    from queen.log_groups reader
    join lateral queen.log_cursor_v1(p_counted.id, reader.consumer_group) as consumer
        on consumer.epoch >= reader.id
    where reader.queue_id = p_counted.queue_id
    offset 0;
$$;
