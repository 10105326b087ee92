-- filter_candidates_v1: what a filtered group's copies say about the messages that may have a
-- status, in the offsets of the source.
--
-- Parameters: p_copies_id  the partition of the copies
--             p_decides    of status_cursors_v1, for the group's place
--             p_limit      most offsets in `wanted`
-- Returns:    wanted    the highest of those between p_low and p_high that the group may give it
--             outranked  the copies, by their own offsets, to which it gives a more urgent one
-- Tables:     those of the functions called (read)
-- Locks:      none
create or replace function queen.filter_candidates_v1(
    p_copies_id uuid,
    p_decides boolean,
    p_status text,
    p_low bigint,
    p_high bigint,
    p_limit bigint,
    out wanted bigint[],
    out outranked int8multirange
)
language plpgsql stable
as $$
declare
    c_low constant bigint := queen.filter_offset_v1(p_copies_id, p_low);
    c_high constant bigint := queen.filter_offset_v1(p_copies_id, p_high + 1) - 1;
begin
    select array(
               select (queen.message_shown_v1(p_copies_id, candidate))."offset"
               from queen.status_candidates_v1(
                   p_copies_id, ranges.wanted, array[member.group_id],
                   array[(member.cursor).jobs_floor], array[member.committed], p_status, c_low,
                   c_high, p_limit) as candidate
           ),
           ranges.outranked
    into wanted, outranked
    from queen.log_partition_v1(p_copies_id) as part
    cross join lateral queen.log_cursors_v1(row(part.*)) as member
    cross join lateral (
        select range_agg(span.offsets) filter (where span.is_wanted) as wanted,
               range_agg(span.offsets) filter (where not span.is_wanted) as outranked
        from queen.status_ranges_v1(
            row(part.*), member.group_id, member.committed, member.cursor, p_decides,
            p_status) as span
    ) as ranges;
end
$$;
