-- filter_passed_v1: the offset of a source's partition before the first copy that a filtered
-- group's cursor has not passed.
--
-- Parameters: p_group  NULL = any filtered group
-- Returns:    NULL if there is no such copy
-- Tables:     those of the functions called (read)
-- Locks:      none
create or replace function queen.filter_passed_v1(p_partition_id uuid, p_group text)
returns bigint
language plpgsql stable
as $$
begin
    return (
        select min(queen.filter_origin_v1(part.id, greatest(member.committed + 1, part.log_start)))
            - 1
        from queen.filter_partitions_v1(p_partition_id) as copies,
             queen.log_partition_v1(copies.id) as part,
             queen.log_cursors_v1(row(part.*)) as member
        where (copies.consumer_group = p_group) is not false
    );
end
$$;
