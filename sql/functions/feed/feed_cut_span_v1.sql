-- feed_cut_span_v1: the positions of the messages that a new cut has deleted. Always one row.
--
-- Returns:    first_position          NULL = none of them has a position
--             last_position, last_ts  NULL = some of them may have none
-- Tables:     feed_entries (read)
-- Locks:      none
create or replace function queen.feed_cut_span_v1(p_cut queen.feed_cuts)
returns table (first_position bigint, last_position bigint, last_ts timestamptz)
language sql stable
as $$
    select case when p_cut.partition_id is null then 1 else oldest.position end,
           newest.position, newest.ts
    from (select) as always
    left join lateral (
        select entry.position
        from queen.feed_entries entry
        where entry.partition_id = p_cut.partition_id and entry.end_offset >= p_cut.from_offset
        order by entry.end_offset
        limit 1
    ) as oldest on true
    left join lateral (
        select entry.position, entry.ts
        from queen.feed_entries entry
        where entry.partition_id = p_cut.partition_id
          and entry.end_offset >= p_cut.before_offset - 1
        order by entry.end_offset
        limit 1
    ) as newest on true;
$$;
