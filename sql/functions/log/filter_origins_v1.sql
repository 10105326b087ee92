-- filter_origins_v1: filter_origin_v1 of the copies from an offset to the end of their segment.
--
-- Algorithm:  it is volatile, so that it sees what a claim in the same statement has seen.
-- Tables:     log_segments, those of filter_origin_v1 (read)
-- Locks:      none
create or replace function queen.filter_origins_v1(p_partition_id uuid, p_offset bigint)
returns bigint[]
language plpgsql strict
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
begin
    return coalesce(
        (
            select segment.source_offsets[p_offset - segment.base_offset + 1 :]
            from queen.log_segments segment
            where segment.partition_id = p_partition_id and segment.base_offset <= p_offset
            order by segment.base_offset desc
            limit 1
        ),
        array_remove(array[queen.filter_origin_v1(p_partition_id, p_offset)], null));
end
$$;
