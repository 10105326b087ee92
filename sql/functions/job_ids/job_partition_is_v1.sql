-- job_partition_is_v1: whether an id is that of a job partition, or of a job in it.
-- app/log/job_id.h describes both.
create or replace function queen.job_partition_is_v1(p_id uuid)
returns boolean
language sql immutable
as $$
    select get_byte(uuid_send(p_id), 6) >> 4 = 8;
$$;
