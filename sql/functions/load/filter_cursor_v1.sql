-- filter_cursor_v1: shown_cursor_v1 for a filtered group. PostgreSQL does not inline it, so a
-- report about a plain group does not pay for its plan.
--
-- Tables:     log_catalog, those of cursor_lag_v1 and filter_origin_v1 (read)
-- Locks:      none
create or replace function queen.filter_cursor_v1(
    p_hidden_id uuid, p_partition_id uuid, p_group text
)
returns table (
    stored_id uuid,
    group_id bigint,
    consumer queen.log_consumers,
    head bigint,
    lag bigint,
    unread bigint,
    consumed bigint,
    running bigint,
    oldest timestamptz,
    ready_at timestamptz
)
language plpgsql stable
rows 1
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    return query
    select copied.partition_id, copied.group_id, copied.cursor,
           coalesce(queen.filter_origin_v1(copied.partition_id, copied.head), place.head),
           coalesce(copied.lag, 0), coalesce(copied.unread, 0), coalesce(copied.consumed, 0),
           coalesce(copied.running, 0), copied.oldest, copied.ready_at
    from queen.cursor_lag_v1(p_partition_id, queen.filter_place_v1(p_group)) as place
    left join lateral (
        select backlog.*
        from queen.log_catalog_named_v1(p_hidden_id, place.partition) as copies,
             queen.cursor_lag_v1(copies.id, p_group) as backlog
    ) as copied on true;
end
$$;
