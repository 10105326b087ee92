-- filter_dead_offsets_v1: the offsets of a partition whose copies are dead letters of filtered
-- groups.
--
-- Parameters: p_low, p_high  the range of offsets, both inclusive
--             p_limit        most offsets of each group, the highest first
-- Returns:    them in no order, once for each group
-- Tables:     log_dlq, those of the functions called (read)
-- Locks:      none
create or replace function queen.filter_dead_offsets_v1(
    p_partition_id uuid, p_low bigint, p_high bigint, p_limit bigint
)
returns bigint[]
language plpgsql stable strict
set enable_sort = off
as $$
begin
    return array(
        select queen.filter_origin_v1(copies.id, dead."offset")
        from queen.filter_partitions_v1(p_partition_id) as copies
        cross join lateral (
            select distinct letter."offset"
            from queen.log_dlq letter
            where letter.partition_id = copies.id
              and letter."offset" >= (select queen.filter_offset_v1(copies.id, p_low))
              and letter."offset" < (select queen.filter_offset_v1(copies.id, p_high + 1))
              and exists ( -- spares the two searches in most partitions
                  select from queen.log_dlq filed where filed.partition_id = copies.id)
            order by letter."offset" desc
            limit p_limit
        ) as dead
    );
end
$$;
