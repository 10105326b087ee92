-- filter_offset_v1: the first offset in a hidden queue's partition whose original is at or after an
-- offset of the source.
--
-- Returns:    the partition's next offset if it stores no such copy
-- Algorithm:  it reads the segments before that offset, which the callers are about to delete.
-- Tables:     log_segments, log_partitions (read)
-- Locks:      none
create or replace function queen.filter_offset_v1(p_partition_id uuid, p_source_offset bigint)
returns bigint
language plpgsql stable
set enable_sort = off
as $$
begin
    return coalesce(
        (
            select segment.base_offset + width_bucket(p_source_offset - 1, segment.source_offsets)
            from queen.log_segments segment
            where segment.partition_id = p_partition_id
              and p_source_offset <= any (segment.source_offsets)
            order by segment.base_offset
            limit 1
        ),
        (select part.last_offset + 1 from queen.log_partition_v1(p_partition_id) as part));
end
$$;
