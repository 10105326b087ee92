-- erase_dropped_ids_v1: the ids that a name has had, and that may have left rows.
--
-- Parameters: p_digest  of dropped_partition_digest_v1
-- Tables:     dropped_partitions (read)
-- Locks:      none
create or replace function queen.erase_dropped_ids_v1(p_digest bytea)
returns uuid[]
language sql stable
as $$
    select array(
        select dropped.id from queen.dropped_partitions as dropped where dropped.digest = p_digest
    );
$$;
