-- filter_copies_v1: the stored copies of a message, one for each filtered group that it matches.
--
-- Tables:     those of the functions called (read)
-- Locks:      none
create or replace function queen.filter_copies_v1(p_partition_id uuid, p_offset bigint)
returns table (partition_id uuid, "offset" bigint, consumer_group text)
language sql stable
as $$
    select copies.id, found.first, copies.consumer_group
    from queen.filter_partitions_v1(p_partition_id) as copies,
         queen.filter_offset_v1(copies.id, p_offset) as found (first)
    where queen.filter_origin_v1(copies.id, found.first) = p_offset;
$$;
