-- log_surplus_is_consumed_v1: whether all groups, also the filtered ones, have finished the
-- messages before an offset of a partition's oldest segment.
--
-- Tables:     those of the functions called (read)
-- Locks:      none
create or replace function queen.log_surplus_is_consumed_v1(p_partition_id uuid, p_before bigint)
returns boolean
language plpgsql stable
as $$
begin
    return not exists (
        select
        from (
            select p_partition_id, p_before
            union all
            select copies.id, queen.filter_offset_v1(copies.id, p_before)
            from queen.filter_partitions_v1(p_partition_id) as copies
        ) as surplus (id, before)
        cross join lateral queen.log_partition_v1(surplus.id) as part
        cross join lateral queen.log_consumed_v1(
            surplus.id, (surplus.before - part.log_start)::int) as consumed
        where surplus.before > greatest(consumed.upto + 1, part.log_start)
    );
end
$$;
