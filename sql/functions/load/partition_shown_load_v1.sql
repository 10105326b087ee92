-- partition_shown_load_v1: partition_load_v2 as reports show it, where the filtered groups count
-- like any other.
--
-- Parameters: p_queue  the partition's; the others as of partition_load_v2
-- Tables:     those of partition_load_v2 and filter_lags_v1 (read)
-- Locks:      none
create or replace function queen.partition_shown_load_v1(
    p_partition_id uuid,
    p_queue queen.queues,
    p_group text default null,
    p_has_dead boolean default true
)
returns table (
    partition_id uuid,
    partition text,
    created_at timestamptz,
    last_write_at timestamptz,
    newest timestamptz,
    total bigint,
    consumed bigint,
    pending bigint,
    processing bigint,
    ready bigint,
    retrying bigint,
    dead bigint,
    oldest timestamptz
)
language sql stable
as $$
    select own.partition_id, own.partition, own.created_at, own.last_write_at, own.newest,
           own.total, own.consumed + filtered.consumed, shown.pending, shown.processing,
           least(greatest(own.ready, filtered.ready), shown.pending - shown.processing),
           greatest(own.retrying, filtered.retrying),
           own.dead,
           least(own.oldest, filtered.oldest)
    from queen.partition_load_v2(p_partition_id, p_group, p_has_dead) as own
    cross join lateral (
        select max(lag.pending) as pending, coalesce(sum(lag.processing), 0)::bigint as processing,
               max(lag.ready) as ready, max(lag.retrying) as retrying,
               coalesce(sum(lag.consumed), 0)::bigint as consumed, min(lag.oldest) as oldest
        from queen.filter_lags_v1(p_partition_id) as lag
        where p_queue.filtered_groups is not null and p_group is null
    ) as filtered
    cross join lateral (
        select greatest(own.pending, filtered.pending) as pending,
               least(own.processing + filtered.processing, greatest(own.pending, filtered.pending))
                   as processing
        offset 0
    ) as shown;
$$;
