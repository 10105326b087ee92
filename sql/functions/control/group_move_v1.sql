-- group_move_v1: the stored messages that a cursor skips, or receives again, when it moves between
-- two committed offsets.
--
-- Parameters: p_from  not NULL. A position may have put it beyond the end of the partition.
create or replace function queen.group_move_v1(
    p_partition queen.log_partitions, p_from bigint, p_to bigint
)
returns table (skipped bigint, redelivered bigint)
language sql immutable
as $$
    select greatest(m.forward, 0), greatest(-m.forward, 0)
    from (
        select greatest(p_to, p_partition.log_start - 1)
            - greatest(least(p_from, p_partition.last_offset), p_partition.log_start - 1) as forward
        offset 0
    ) as m;
$$;
