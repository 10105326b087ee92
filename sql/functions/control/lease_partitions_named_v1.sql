-- lease_partitions_named_v1: partitions_named_v1 for the end of a lease, where the partitionId of a
-- job may stand for the name.
--
-- Returns:    job  its offset; NULL = the whole partition is meant
-- Tables:     log_catalog (read)
-- Locks:      none
create or replace function queen.lease_partitions_named_v1(p_queue_id uuid, p_name text)
returns table (id uuid, job bigint)
language sql stable
as $$
    select k.id, null::bigint
    from queen.partitions_named_v1(p_queue_id, p_name) as k (id)
    union all
    select k.id, queen.job_offset_v1(j.id)
    from queen.job_id_read_v1(p_name) as j (id),
         queen.log_catalog_v1(queen.job_partition_v1(j.id)) as k
    where k.queue_id = p_queue_id
      and not exists (select from queen.log_catalog_named_v1(p_queue_id, p_name));
$$;
