-- dlq_group_will_get_v1: whether a stored message can stand for the replay of a dead letter. The
-- group has yet to settle it, and no limit of the queue can delete it before then.
--
-- Tables:     log_partitions, queues, those of dlq_group_awaits_v1 (read)
-- Locks:      none
create or replace function queen.dlq_group_will_get_v1(
    p_partition_id uuid, p_group text, p_offset bigint
)
returns boolean
language plpgsql stable
as $$
begin
    return exists (
        select
        from queen.log_partition_v1(p_partition_id) as stored,
             queen.log_queue_of_v1(p_partition_id) as queue
        where p_offset <= stored.last_offset
          and queue.max_wait_time_seconds = 0
          and not (queue.retention_enabled and queue.retention_seconds > 0)
          and queen.queue_byte_limit_v1(row(queue.*)) = 0
          and queen.dlq_group_awaits_v1(p_partition_id, p_group, p_offset)
    );
end
$$;
