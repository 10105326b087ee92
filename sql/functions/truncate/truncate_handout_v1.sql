-- truncate_handout_v1: the next blobs that the worker has to rewrite, once no whole segment is left
-- to delete.
--
-- Parameters: p_step  most copies; fewer if they have 16 MiB together
-- Returns:    the boundary segment, or else copies that still have payloads; NULL = none
--             bases, frames, blobs  aligned. frames: how many of its messages are deleted
-- Tables:     log_segments, log_old_txns (read)
-- Locks:      none
create or replace function queen.truncate_handout_v1(
    p_partition_id uuid,
    p_before bigint,
    p_step int,
    out bases bigint[],
    out frames bigint[],
    out blobs bytea[],
    out is_copy boolean
)
language plpgsql stable
set enable_sort = off
as $$
begin
    select array[segment.base_offset], array[p_before - segment.base_offset], array[segment.blob],
           false
    into bases, frames, blobs, is_copy
    from queen.log_segments_at_v1(array[p_partition_id], array[p_before]) as segment
    where segment.base_offset < p_before;
    if found then
        return;
    end if;
    select array_agg(page.base_offset), array_agg(page.end_offset - page.base_offset + 1),
           array_agg(page.blob), bool_or(true)
    into bases, frames, blobs, is_copy
    from (
        select copy.base_offset, copy.end_offset, copy.blob,
               sum(length(copy.blob))
                   over (order by copy.base_offset desc rows unbounded preceding)
                   - length(copy.blob) as bytes_before
        from queen.log_old_txns copy
        where copy.partition_id = p_partition_id
          and copy.base_offset < p_before
          and copy.blob is not null
          and copy.ids_only is null
        order by copy.base_offset desc
        limit p_step
    ) as page
    where page.bytes_before < 16 << 20;
end
$$;
