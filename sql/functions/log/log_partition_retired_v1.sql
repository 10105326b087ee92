-- log_partition_retired_v1: the empty partition that the cleanup has left of a name.
--
-- Returns:    a row with its id, offsets and times; NULL if there is none
-- Tables:     retired_partitions (read)
-- Locks:      none
create or replace function queen.log_partition_retired_v1(p_queue_id uuid, p_name text)
returns queen.log_partitions
language plpgsql stable
as $$
declare
    v_partition queen.log_partitions;
begin
    select retired.id, retired.queue_id, retired.next_offset, retired.next_offset - 1,
           retired.last_created_at
    into v_partition.id, v_partition.queue_id, v_partition.log_start, v_partition.last_offset,
         v_partition.last_created_at
    from queen.retired_partitions retired
    where retired.queue_id = p_queue_id and retired.digest = queen.retired_digest_v1(p_name);
    return case when found then v_partition end;
end
$$;
