-- cursor_at_offset_v1: the committed offset of a cursor that receives the partition's stored
-- messages from p_offset on.
create or replace function queen.cursor_at_offset_v1(
    p_partition queen.log_partitions, p_offset bigint
)
returns bigint
language sql immutable
as $$
    select least(greatest(p_offset, p_partition.log_start) - 1, p_partition.last_offset);
$$;
