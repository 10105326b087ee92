-- log_partition_named_v1: the partition of a queue by its name.
--
-- Returns:    its row, or none
-- Tables:     log_catalog, log_partitions (read)
-- Locks:      none
create or replace function queen.log_partition_named_v1(p_queue_id uuid, p_name text)
returns setof queen.log_partitions
language sql stable
as $$
    select p.* from queen.log_catalog_named_v1(p_queue_id, p_name) as k, queen.log_partition_v1(k.id) as p;
$$;
