-- fetch_holder_v1: the partition that holds an offset. It is another one only if Default continues
-- that one's offsets.
--
-- Parameters: p_queue_id, p_partition_id, p_first_offset  as of fetch_bounds_v1
-- Returns:    NULL if that other partition is gone
-- Tables:     log_catalog (read)
-- Locks:      none
create or replace function queen.fetch_holder_v1(
    p_queue_id uuid, p_partition_id uuid, p_first_offset bigint, p_offset bigint
)
returns uuid
language plpgsql stable
as $$
begin
    if p_offset < p_first_offset then
        return (
            select named.id
            from queen.partitions_named_v1(p_queue_id, 'Default') as named (id)
            where named.id <> p_partition_id
        );
    end if;
    return p_partition_id;
end
$$;
