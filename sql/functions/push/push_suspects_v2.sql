-- push_suspects_v2: which of the caller's suspects are duplicates.
--
-- Parameters: p_hashes  p_segments.hashes as a variable, in which a subscript is cheap
--             the others as of push_gaps_v2
-- Returns:    one row, with an element for each duplicate
-- Tables:     log_txns (read)
create or replace function queen.push_suspects_v2(
    p_segments queen.segments, p_ids uuid[], p_windows int[], p_complete boolean[], p_hashes bytea[]
)
returns table (segments int[], items int[], offsets bigint[])
language sql stable
as $$
    select array_agg(s.segment), array_agg((s.item + o.off - s.off)::int), array_agg(o.off)
    from unnest(
        p_segments.suspect_segments, p_segments.suspect_items, p_segments.suspect_counts,
        p_segments.suspect_offsets) as s (segment, item, count, off)
    cross join lateral (
        -- The concatenations read a long value once and not once for each hash.
        select t.base_offset, t.end_offset,
               t.hashes || ''::bytea as hashes,
               p_hashes[s.segment] || ''::bytea as pushed
        from queen.log_txns t
        where t.partition_id = p_ids[s.segment]
          and t.base_offset < s.off + s.count
          and t.base_offset >= coalesce(
              (
                  select x.base_offset
                  from queen.log_txns x
                  where x.partition_id = p_ids[s.segment] and x.base_offset <= s.off
                  order by x.base_offset desc
                  limit 1
              ),
              s.off)
          and t.created_at >= clock_timestamp() - make_interval(secs => p_windows[s.segment])
        offset 0
    ) as t
    cross join lateral generate_series(
        greatest(t.base_offset, s.off), least(t.end_offset, s.off + s.count - 1)) as o (off)
    where p_ids[s.segment] is not null
      and p_complete[s.segment] is not null
      and substring(t.hashes from (16 * (o.off - t.base_offset))::int + 1 for 16)
          = substring(t.pushed from (16 * (s.item + o.off - s.off))::int + 1 for 16)
$$;
