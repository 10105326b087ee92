-- log_partition_ids_v1: partitions_named_v1, or all partitions of the queue if p_name is NULL.
--
-- Tables:     log_catalog (read)
-- Locks:      none
create or replace function queen.log_partition_ids_v1(p_queue_id uuid, p_name text)
returns table (id uuid)
language sql stable
as $$
    select k.id
    from queen.partitions_named_v1(p_queue_id, p_name) as k (id)
    union all
    select k.id
    from queen.log_catalog k
    where p_name is null and k.queue_id = p_queue_id;
$$;
