-- partition_unfinished_v1: groups_unfinished_v1 by name, with the filtered groups.
--
-- Returns:    name  NULL for group 0
--             messages  of a filtered group, its matches and what it has not judged yet
-- Tables:     those of the functions called (read)
-- Locks:      none
create or replace function queen.partition_unfinished_v1(
    p_partition queen.log_partitions, p_end bigint
)
returns table (name text, messages bigint)
language sql stable
as $$
    select behind.name, sum(behind.messages)::bigint
    from (
        select queen.filter_group_v1(own.name) as name, own.messages
        from queen.groups_unfinished_v1(p_partition, p_end) as own
        union all
        select copies.consumer_group, lacking.messages
        from queen.filter_partitions_v1(p_partition.id) as copies,
             queen.log_partition_v1(copies.id) as part,
             queen.filter_offset_v1(copies.id, p_end + 1) as kept (first),
             queen.groups_unfinished_v1(row(part.*), kept.first - 1) as lacking
    ) as behind
    group by behind.name;
$$;
