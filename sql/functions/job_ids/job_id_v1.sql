-- job_id_v1: the partitionId of the job at an offset of a job partition.
create or replace function queen.job_id_v1(p_partition_id uuid, p_offset bigint)
returns uuid
language sql immutable
as $$
    select encode(
        substr(uuid_send(p_partition_id), 1, 10) || substr(int8send(p_offset + 1), 3), 'hex')::uuid;
$$;
