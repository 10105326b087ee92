-- log_segments_between_v1: the segments that hold offsets of given ranges.
--
-- Parameters: p_partition_id  the partition
--             p_from, p_to    aligned: ranges of offsets, inclusive
-- Returns:    each segment once, in offset order, up to 32 MiB of messages: who needs more asks again
-- Algorithm:  per range, from the last segment that starts at or below its begin
-- Tables:     log_segments (read)
-- Locks:      none
create or replace function queen.log_segments_between_v1(p_partition_id uuid, p_from bigint[], p_to bigint[])
returns table (base_offset bigint, blob bytea, created_at timestamptz)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
begin
    return query
    with found as (
        select distinct x.base_offset
        from unnest(p_from, p_to) as u (low, high)
        cross join lateral (
            select l.base_offset
            from queen.log_segments l
            where l.partition_id = p_partition_id and l.base_offset <= u.high and l.end_offset >= u.low
              and l.base_offset >= coalesce((select f.base_offset from queen.log_segments f
                                             where f.partition_id = p_partition_id and f.base_offset <= u.low
                                             order by f.base_offset desc limit 1), u.low)) as x
    ), sized as (
        select s.base_offset, s.blob, s.created_at,
               sum(queen.log_segment_size_v1(s.blob)) over (order by s.base_offset
                                                            rows between unbounded preceding and 1 preceding) as before
        from found f
        join queen.log_segments s on s.partition_id = p_partition_id and s.base_offset = f.base_offset
    )
    select z.base_offset, z.blob, z.created_at
    from sized z
    where coalesce(z.before, 0) < 32 << 20
    order by z.base_offset;
end
$$;
