-- ack_offsets_stored_v1: where a cursor's partition stores the messages whose offsets an ack gives.
--
-- Parameters: p_given  as of ack_given_v1
-- Returns:    p_given, except in a hidden queue. There, -1 stands for a message that has no copy,
--             and NULL for one that is deleted, so that its id decides without a warning.
-- Algorithm:  the items of a batch are consecutive copies, so one search finds them all.
-- Tables:     log_partitions, log_segments, those of the functions called (read)
-- Locks:      none
create or replace function queen.ack_offsets_stored_v1(p_partition_id uuid, p_given bigint[])
returns bigint[]
language plpgsql stable strict
as $$
declare
    c_source_id constant uuid := queen.partition_shown_v1(p_partition_id);
    v_first bigint;
    v_near jsonb; -- the offsets of copies, by those of their originals
begin
    if c_source_id = p_partition_id then
        return p_given;
    end if;

    v_first := queen.filter_offset_v1(p_partition_id, (select min(off) from unnest(p_given) off));
    select jsonb_object_agg(listed.origin, segment.base_offset + listed.place - 1)
    into v_near
    from queen.log_head_v1(p_partition_id, v_first) as head
    join queen.log_segments segment
        on segment.partition_id = p_partition_id
        and segment.base_offset between head.base_offset and v_first + cardinality(p_given) - 1
    cross join lateral unnest(segment.source_offsets) with ordinality as listed (origin, place);
    return array(
        select coalesce(
            (v_near ->> item.given::text)::bigint,
            (
                select copy.first
                from queen.filter_offset_v1(p_partition_id, item.given) as copy (first)
                where queen.filter_origin_v1(p_partition_id, copy.first) = item.given
            ),
            case when item.given >= original.log_start then -1 end)
        from queen.log_partition_v1(c_source_id) as original,
             unnest(p_given) with ordinality as item (given, place)
        order by item.place
    );
end
$$;
