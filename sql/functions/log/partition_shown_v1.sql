-- partition_shown_v1: the partition whose messages a partitionId means. That is the source's for a
-- partition of a hidden queue, and any other id stays as it is.
--
-- Tables:     log_catalog, queues (read)
-- Locks:      none
create or replace function queen.partition_shown_v1(p_partition_id uuid)
returns uuid
language plpgsql stable strict
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    return coalesce(
        (
            select original.id
            from queen.log_catalog_v1(p_partition_id) as copies
            cross join lateral (
                select queues.filter_of from queen.queues where queues.id = copies.queue_id limit 1
            ) as hidden
            cross join lateral queen.log_catalog_named_v1(hidden.filter_of, copies.name) as original
        ),
        p_partition_id);
end
$$;
