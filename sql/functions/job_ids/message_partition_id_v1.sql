-- message_partition_id_v1: the partitionId that clients know the message at an offset by.
create or replace function queen.message_partition_id_v1(p_partition_id uuid, p_offset bigint)
returns uuid
language sql immutable
as $$
    select case
        when queen.job_partition_is_v1(p_partition_id)
            then queen.job_id_v1(p_partition_id, p_offset)
        else p_partition_id
    end;
$$;
