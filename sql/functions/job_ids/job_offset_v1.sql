-- job_offset_v1: the offset in the id of a job; NULL for the id of a partition.
create or replace function queen.job_offset_v1(p_id uuid)
returns bigint
language sql immutable
as $$
    select case
        when queen.job_partition_is_v1(p_id)
            then nullif(('x' || encode(substr(uuid_send(p_id), 11), 'hex'))::bit(48)::bigint, 0) - 1
    end;
$$;
