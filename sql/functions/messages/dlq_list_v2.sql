-- dlq_list_v2: dead letters, newest first.
--
-- Parameters: p_queue .. p_reason, p_cause  as for dlq_matching_v1
--             p_limit, p_offset
-- Returns:    one row per dead letter
-- Raises:     54000, see listing_fits_v1
-- Algorithm:  merges the newest p_offset + p_limit of each queue, so other tenants' dead letters
--             are not read.
-- Tables:     log_dlq, log_catalog, queues (read)
-- Locks:      none
create or replace function queen.dlq_list_v2(
    p_queue text,
    p_group text,
    p_partition text,
    p_from timestamptz,
    p_to timestamptz,
    p_reason text,
    p_limit int,
    p_offset int,
    p_cause text
)
returns table (
    id uuid,
    transaction_id bytea,
    partition_id uuid,
    queue text,
    partition text,
    consumer_group text,
    error text,
    retry_count int,
    payload bytea,
    message_id uuid,
    created_at timestamptz,
    failed_at timestamptz,
    "offset" bigint
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    c_limit constant bigint := greatest(p_limit, 0);
    c_offset constant bigint := greatest(p_offset, 0);
begin
    return query
    with page as materialized (
        select d.id, d.transaction_id,
               queen.message_partition_id_v1(d.partition_id, d."offset"),
               queen.name_plain_v1(n.queue), queen.partition_label_v1(n.partition),
               d.consumer_group, d.error, d.retry_count, d.payload, d.message_id, d.created_at,
               d.failed_at, d."offset"
        from (
            select m.sort_id as id
            from queen.dlq_matching_v1(
                p_queue, p_group, p_partition, p_from, p_to, p_reason, c_offset + c_limit,
                p_cause) as m
            order by m.failed_at desc, m.sort_id
            limit c_limit
            offset c_offset
        ) as chosen
        cross join lateral (select * from queen.log_dlq e where e.id = chosen.id limit 1) as d
        cross join lateral queen.partition_names_v1(d.partition_id) as n
    )
    select g.*
    from page g
    where queen.listing_fits_v1((select sum(length(b.payload)) from page b))
    order by g.failed_at desc, g.id;
end
$$;
