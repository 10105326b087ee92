-- filter_offset_v1: the first offset in a hidden queue's partition whose original is at or after an
-- offset of the source.
--
-- Returns:    the partition's next offset if it stores no such copy
-- Algorithm:  a binary search
-- Tables:     log_segments, log_partitions (read)
-- Locks:      none
create or replace function queen.filter_offset_v1(p_partition_id uuid, p_source_offset bigint)
returns bigint
language plpgsql stable strict
set enable_sort = off
as $$
declare
    v_low bigint;
    v_high bigint;
    v_middle bigint;
    v_segment record;
begin
    select part.log_start, part.last_offset + 1
    into v_low, v_high
    from queen.log_partition_v1(p_partition_id) as part;
    while v_low < v_high loop
        v_middle := (v_low + v_high) / 2;
        select segment.base_offset, segment.end_offset,
               segment.base_offset + width_bucket(p_source_offset - 1, segment.source_offsets)
                   as first
        into v_segment
        from queen.log_segments segment
        where segment.partition_id = p_partition_id and segment.base_offset <= v_middle
        order by segment.base_offset desc
        limit 1;
        if not found or v_segment.first > v_segment.end_offset then
            v_low := greatest(v_segment.end_offset, v_middle) + 1;
        elsif v_segment.first = v_segment.base_offset then
            v_high := v_segment.base_offset;
        else
            return v_segment.first;
        end if;
    end loop;
    return v_low;
end
$$;
