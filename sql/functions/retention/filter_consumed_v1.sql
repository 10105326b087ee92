-- filter_consumed_v1: the offset up to which the filtered groups let completedRetentionSeconds
-- delete a partition's messages.
--
-- Parameters: as of log_retention_end_v1
-- Returns:    NULL = no copy holds anything back
-- Tables:     log_segments, those of the functions called (read)
-- Locks:      none
create or replace function queen.filter_consumed_v1(
    p_partition_id uuid, p_completed_before timestamptz, p_max_segments int
)
returns bigint
language plpgsql
as $$
begin
    return (
        select min(kept.source_offsets[1]) - 1
        from queen.filter_partitions_v1(p_partition_id) as copies
        cross join lateral queen.log_retention_end_v1(
            copies.id, null, p_completed_before, p_max_segments) as due (end_offset)
        cross join lateral (
            select segment.source_offsets
            from queen.log_segments segment
            where segment.partition_id = copies.id
              and segment.base_offset > coalesce(due.end_offset, -1)
            order by segment.base_offset
            limit 1
        ) as kept
    );
end
$$;
