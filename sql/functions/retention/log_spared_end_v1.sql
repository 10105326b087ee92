-- log_spared_end_v1: puts spared partitions back on retention's list.
--
-- Returns:    how many of them were spared
-- Tables:     log_spared (delete), log_catalog (update)
-- Locks:      their log_catalog rows; the caller holds the partitions
create or replace function queen.log_spared_end_v1(p_partition_ids uuid[])
returns bigint
language plpgsql
as $$
declare
    v_returned bigint;
begin
    with returned as (
        delete from queen.log_spared spared
        where spared.partition_id = any (p_partition_ids)
        returning spared.partition_id, spared.oldest_live_at
    )
    update queen.log_catalog catalog
    set oldest_live_at = returned.oldest_live_at
    from returned
    where catalog.id = returned.partition_id and catalog.id = any (p_partition_ids);
    get diagnostics v_returned = row_count;
    return v_returned;
end
$$;
