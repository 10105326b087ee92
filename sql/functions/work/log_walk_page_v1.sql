-- log_walk_page_v1: the next p_step partitions of a walk, by id.
--
-- Parameters: p_from  next_id of the walk
-- Returns:    their ids, and the walk's next_id behind them
-- Tables:     log_catalog (read)
-- Locks:      none
create or replace function queen.log_walk_page_v1(
    p_queue_id uuid, p_from uuid, p_step int, out ids uuid[], out next_id uuid
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off set enable_incremental_sort = off
as $$
begin
    -- The row comparison leaves the primary key, which has the same order, no way to be chosen.
    ids := array(
        select k.id
        from queen.log_catalog k
        where (k.queue_id, k.id) >= (p_queue_id, p_from)
          and k.queue_id <= p_queue_id
          and p_from is not null
          and k.id <> '00000000-0000-0000-0000-000000000000'
        order by k.queue_id, k.id
        limit p_step + 1
    );
    next_id := ids[p_step + 1];
    ids := ids[1 : p_step];
end
$$;
