-- push_duplicates_v1: the duplicates that were found, by segment.
--
-- Parameters: one element for each find, aligned; a message may have been found several times
-- Returns:    a row for each segment: its items in order, and the lowest offset of each
create or replace function queen.push_duplicates_v1(
    p_segments int[], p_items int[], p_offsets bigint[]
)
returns table (segment int, items int[], offsets bigint[])
language sql immutable
as $$
    select d.segment, array_agg(d.item order by d.item), array_agg(d.off order by d.item)
    from (
        select u.segment, u.item, min(u.off) as off
        from unnest(p_segments, p_items, p_offsets) as u (segment, item, off)
        group by u.segment, u.item
    ) as d
    group by d.segment
$$;
