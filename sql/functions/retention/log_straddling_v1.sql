-- log_straddling_v1: the segments that have messages on both sides of an offset of a partition:
-- its own, and those of the filtered groups' copies.
--
-- Returns:    before  that offset in the segment's partition
-- Tables:     log_segments, those of the functions called (read)
-- Locks:      none
create or replace function queen.log_straddling_v1(p_partition_id uuid, p_before bigint)
returns table (partition_id uuid, before bigint, base_offset bigint, blob bytea)
language sql stable
as $$
    select boundary.id, boundary.before, segment.base_offset, segment.blob
    from (
        select p_partition_id, p_before
        union all
        select copies.id, queen.filter_offset_v1(copies.id, p_before)
        from queen.filter_partitions_v1(p_partition_id) as copies
    ) as boundary (id, before)
    cross join lateral (
        select stored.base_offset, stored.end_offset, stored.blob
        from queen.log_segments stored
        where stored.partition_id = boundary.id and stored.base_offset < boundary.before
        order by stored.base_offset desc
        limit 1
    ) as segment
    where segment.end_offset >= boundary.before;
$$;
