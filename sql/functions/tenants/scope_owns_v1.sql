-- scope_owns_v1: whether a partition, or the partition of a job, exists and belongs to a queue that
-- the caller may see.
--
-- Tables:     log_partitions, queues (read)
create or replace function queen.scope_owns_v1(p_partition_id uuid)
returns boolean
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    p_partition_id := queen.job_partition_v1(p_partition_id);
    return coalesce(
        (select queen.scope_has_v1(q.name) from queen.log_queue_of_v1(p_partition_id) as q), false);
end
$$;
