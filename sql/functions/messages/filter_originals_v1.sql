-- filter_originals_v1: the offsets in the source of some copies, as far as they lie between two.
--
-- Tables:     log_segments, those of filter_offset_v1 (read)
-- Locks:      none
create or replace function queen.filter_originals_v1(
    p_copies_id uuid, p_copies int8multirange, p_low bigint, p_high bigint
)
returns setof bigint
language plpgsql stable strict
as $$
declare
    c_copies constant int8multirange := p_copies * queen.offsets_between_v1(
        queen.filter_offset_v1(p_copies_id, p_low),
        queen.filter_offset_v1(p_copies_id, p_high + 1) - 1);
begin
    return query
    select unnest(
        segment.source_offsets[
            lower(span) - segment.base_offset + 1 : upper(span) - segment.base_offset])
    from unnest(c_copies) as span
    cross join lateral queen.log_head_v1(p_copies_id, lower(span)) as head
    cross join lateral (
        select stored.base_offset, stored.source_offsets
        from queen.log_segments stored
        where stored.partition_id = p_copies_id
          and stored.base_offset between head.base_offset and upper(span) - 1
        offset 0
    ) as segment;
end
$$;
