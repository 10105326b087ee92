-- partition_shown_v1: the partition whose messages a partitionId means. That is the source's for a
-- partition of a hidden queue, and any other id stays as it is.
--
-- Tables:     log_partitions, log_catalog, queues (read)
-- Locks:      none
create or replace function queen.partition_shown_v1(p_partition_id uuid)
returns uuid
language plpgsql stable strict
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_source_id constant uuid := (select filter_of from queen.log_queue_of_v1(p_partition_id));
begin
    if c_source_id is null then
        return p_partition_id;
    end if;
    return coalesce(
        (
            select original.id
            from queen.log_partition_v1(p_partition_id) as copies,
                 queen.log_catalog_named_v1(c_source_id, copies.name) as original
        ),
        p_partition_id);
end
$$;
