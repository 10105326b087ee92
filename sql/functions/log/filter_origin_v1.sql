-- filter_origin_v1: the offset in the source of a copy's original.
--
-- Returns:    NULL if the copy is not stored, and no lease or replay refers to it
-- Tables:     log_segments, filter_origins (read)
-- Locks:      none
create or replace function queen.filter_origin_v1(p_partition_id uuid, p_offset bigint)
returns bigint
language plpgsql stable strict
set enable_sort = off
as $$
begin
    return coalesce(
        (
            select segment.source_offsets[p_offset - segment.base_offset + 1]
            from queen.log_segments segment
            where segment.partition_id = p_partition_id and segment.base_offset <= p_offset
            order by segment.base_offset desc
            limit 1
        ),
        (
            select kept.source_offset
            from queen.filter_origins kept
            where kept.partition_id = p_partition_id and kept."offset" = p_offset
        ));
end
$$;
