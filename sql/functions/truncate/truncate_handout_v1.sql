-- truncate_handout_v1: the next blob that the worker has to rewrite, once no whole segment is left
-- to delete.
--
-- Returns:    the boundary segment, or else a copy that still has payloads; no row = there is none
--             frames  how many of its messages are deleted
-- Tables:     log_segments, log_old_txns (read)
-- Locks:      none
create or replace function queen.truncate_handout_v1(p_partition_id uuid, p_before bigint)
returns table (base_offset bigint, frames bigint, blob bytea, is_copy boolean)
language sql stable
as $$
    select segment.base_offset, p_before - segment.base_offset, segment.blob, false
    from queen.log_segments_at_v1(array[p_partition_id], array[p_before]) as segment
    where segment.base_offset < p_before
    union all
    (
        select copy.base_offset, copy.end_offset - copy.base_offset + 1, copy.blob, true
        from queen.log_old_txns copy
        where copy.partition_id = p_partition_id
          and copy.base_offset < p_before
          and copy.blob is not null
          and copy.ids_only is null
        order by copy.base_offset desc
        limit 1
    )
    limit 1;
$$;
