-- erase_dropped_ids_v1: the ids that a partition's name has had, and that may have left rows.
--
-- Tables:     dropped_partitions (read)
-- Locks:      none
create or replace function queen.erase_dropped_ids_v1(p_queue text, p_partition text)
returns uuid[]
language sql stable
as $$
    select array(
        select dropped.id
        from queen.dropped_partitions as dropped
        where dropped.digest = queen.dropped_partition_digest_v1(p_queue, p_partition)
    );
$$;
