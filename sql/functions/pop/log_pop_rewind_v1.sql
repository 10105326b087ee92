-- log_pop_rewind_v1: undoes the commit of an autoAck pop whose messages nobody was given.
--
-- Parameters: p_partition_ids, p_group  the cursors; p_firsts  the first offset of each batch
-- Algorithm:  cursors only move back. A later lease ends, because its ack would skip the batch.
-- Tables:     log_partitions (read), log_consumers (update); those of group_moved_v1
-- Locks, in order: log_consumers FOR UPDATE ascending by partition_id; those of group_moved_v1
create or replace function queen.log_pop_rewind_v1(p_partition_ids uuid[], p_group text, p_firsts bigint[])
returns void
language plpgsql
as $$
begin
    perform 1 from queen.log_consumers c
    where c.partition_id = any (p_partition_ids) and c.consumer_group = p_group
    order by c.partition_id for update;
    update queen.log_consumers c
    set committed = b.first_offset - 1,
        total_consumed = greatest(c.total_consumed - (c.committed - b.first_offset + 1), 0),
        batch_end = null, worker_id = null, lease_expires_at = null, lease_acquired_at = null,
        handoff_from = null, released_at = clock_timestamp()
    from unnest(p_partition_ids, p_firsts) as b (partition_id, first_offset)
    where c.partition_id = b.partition_id and c.consumer_group = p_group and c.committed >= b.first_offset;
    perform queen.group_moved_v1(
        array(select p.queue_id from queen.log_partitions p where p.id = any (p_partition_ids)), p_group);
end
$$;
