-- dlq_purge_v2: deletes the dead letters that a filter selects, as many as one transaction should.
--
-- Parameters: p_queue .. p_reason, p_cause  as for dlq_matching_v1
--             p_limit  most rows; call again as long as that many were deleted
-- Returns:    how many were deleted; rows that another transaction is deleting are skipped
-- Tables:     those of dlq_delete_v1; log_catalog, queues (read)
-- Locks:      the rows, never waiting
create or replace function queen.dlq_purge_v2(
    p_queue text,
    p_group text,
    p_partition text,
    p_from timestamptz,
    p_to timestamptz,
    p_reason text,
    p_limit int,
    p_cause text
)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    v_deleted bigint;
begin
    v_deleted := queen.dlq_delete_v1(
        array(
            select d.id
            from queen.dlq_matching_v1(
                p_queue, p_group, p_partition, p_from, p_to, p_reason, null, p_cause) as m
            cross join lateral (
                select e.id from queen.log_dlq e where e.id = m.id for update skip locked
            ) as d
            limit p_limit
        ),
        'purged');
    perform queen.await_standby_v1();
    return v_deleted;
end
$$;
