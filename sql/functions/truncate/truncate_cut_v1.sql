-- truncate_cut_v1: deletes a partition's segments up to an offset, and counts each group's loss.
--
-- Parameters: p_end  the last offset of a segment
-- Tables:     those of the functions called
-- Locks:      those of group_loss_add_v1, log_retention_cursors_v1, flow_offsets_settle_v1 and
--             jobs_delete_v1. The caller holds the partition and its cursors, and has the turn of
--             age_limits_turn_v1 if a group loses messages.
create or replace function queen.truncate_cut_v1(p_partition queen.log_partitions, p_end bigint)
returns void
language plpgsql
as $$
begin
    perform queen.group_loss_add_v1(p_partition.queue_id, behind.id, behind.messages,
                                    p_partition.oldest_live_at, p_truncated => true)
    from queen.groups_unfinished_v1(p_partition, p_end) as behind
    where behind.id <> 0;
    perform queen.log_retention_cursors_v1(p_partition.id, p_end);
    perform queen.flow_offsets_settle_v1(p_partition.id, array[p_partition.log_start], array[p_end])
    where starts_with(p_partition.name, 'Default'); -- its queue may have been a job queue
    perform queen.jobs_delete_v1(
        reader.group_id, p_partition.id, p_partition.log_start, p_end, p_copies => false)
    from queen.log_cursors_v1(p_partition) as reader
    where (reader.cursor).committed is not null;
    perform queen.log_segments_delete_v1(array[p_partition.id], array[p_end], p_step => null);
end
$$;
