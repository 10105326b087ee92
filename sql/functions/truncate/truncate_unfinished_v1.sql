-- truncate_unfinished_v1: how many messages up to an offset each group has not finished.
--
-- Parameters: p_earlier  a result of this function, to which the counts are added
-- Returns:    a JSON object from group names to counts
-- Tables:     those of partition_unfinished_v1 (read)
-- Locks:      none
create or replace function queen.truncate_unfinished_v1(
    p_partition queen.log_partitions, p_end bigint, p_earlier jsonb default '{}'
)
returns jsonb
language sql stable
as $$
    select p_earlier || coalesce(
        jsonb_object_agg(
            behind.name, behind.messages + coalesce((p_earlier ->> behind.name)::bigint, 0)),
        '{}')
    from queen.partition_unfinished_v1(p_partition, p_end) as behind
    where behind.name is not null;
$$;
