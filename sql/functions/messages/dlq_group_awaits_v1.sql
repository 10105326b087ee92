-- dlq_group_awaits_v1: whether a group has yet to settle the message at an offset.
--
-- Returns:    false also for a group without a cursor, and for a conflating group, which may skip the message
-- Tables:     log_partitions, log_consumers, consumer_groups_metadata (read)
-- Locks:      none
create or replace function queen.dlq_group_awaits_v1(p_partition_id uuid, p_group text, p_offset bigint)
returns boolean
language sql stable
as $$
    select exists (
        select from queen.log_partitions p
        join queen.log_consumers c on c.partition_id = p.id and c.consumer_group = p_group
        left join queen.consumer_groups_metadata g on g.queue_id = p.queue_id and g.consumer_group = p_group
        where p.id = p_partition_id and p_offset >= p.log_start and p_offset > c.committed
          and not queen.group_conflates_v1(g));
$$;
