-- filter_lags_v1: the load of each filtered group that has had a match in a source's partition.
--
-- Returns:    as partition_load_v2. pending includes the messages that are not judged yet, so
--             copying never raises it.
-- Tables:     those of filter_partitions_v1, partition_load_v2 and cursor_lag_v1 (read)
-- Locks:      none
create or replace function queen.filter_lags_v1(p_partition_id uuid)
returns table (
    pending bigint,
    processing bigint,
    ready bigint,
    retrying bigint,
    open bigint,
    consumed bigint,
    oldest timestamptz
)
language plpgsql stable
rows 1
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    return query
    select load.pending + coalesce(place.lag, 0), load.processing, load.ready, load.retrying,
           load.open, load.consumed, load.oldest
    from queen.filter_partitions_v1(p_partition_id) as copies
    cross join lateral queen.partition_load_v2(copies.id, p_has_dead => false) as load
    left join lateral queen.cursor_lag_v1(
        p_partition_id, queen.filter_place_v1(copies.consumer_group)) as place on true;
end
$$;
