-- job_partition_v1: the stored partition that a client's partitionId means. Only the id of a job
-- differs from it.
create or replace function queen.job_partition_v1(p_id uuid)
returns uuid
language sql immutable
as $$
    select case when queen.job_partition_is_v1(p_id) then queen.job_id_v1(p_id, -1) else p_id end;
$$;
