-- filter_copies_v1: where the filtered groups have a message: its stored copy, or else the offset
-- of a lease or replay that has outlived the copy.
--
-- Tables:     filter_origins, those of the functions called (read)
-- Locks:      none
create or replace function queen.filter_copies_v1(p_partition_id uuid, p_offset bigint)
returns table (partition_id uuid, "offset" bigint, consumer_group text)
language sql stable
as $$
    select copies.id, found.off, copies.consumer_group
    from queen.filter_partitions_v1(p_partition_id) as copies
    cross join lateral (
        select stored.first
        from queen.filter_offset_v1(copies.id, p_offset) as stored (first)
        where queen.filter_origin_v1(copies.id, stored.first) = p_offset
        union all
        select kept."offset"
        from queen.filter_origins kept
        where kept.partition_id = copies.id and kept.source_offset = p_offset
        limit 1
    ) as found (off);
$$;
