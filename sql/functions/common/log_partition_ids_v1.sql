-- log_partition_ids_v1: the id of the partition p_name of a queue, or of all its partitions if p_name is NULL.
-- Retry partitions are left out, so that a seek neither repeats nor drops a retry.
--
-- Tables:     log_catalog (read)
-- Locks:      none
create or replace function queen.log_partition_ids_v1(p_queue_id uuid, p_name text)
returns table (id uuid)
language sql stable
as $$
    select k.id from queen.log_catalog_named_v1(p_queue_id, p_name) as k where queen.retry_reader_v1(p_name) is null
    union all
    select k.id from queen.log_catalog k where p_name is null and k.queue_id = p_queue_id and queen.retry_reader_v1(k.name) is null;
$$;
