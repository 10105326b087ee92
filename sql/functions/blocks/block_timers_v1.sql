-- block_timers_v1: the next timers of the caller's tenant, for a worker to read their producers.
--
-- Parameters: p_queue, p_key  the last timer of the page before; '' at first
-- Returns:    up to 1,000, or about 4 MiB. A replay is left out, because its producer did not ask
--             for it.
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.block_timers_v1(p_queue text, p_key text)
returns table (queue text, timer_key text, message_id uuid, blob bytea)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    c_tenant constant text := queen.scope_tenant_v1();
    c_is_default constant boolean := c_tenant = queen.tenant_default_v1();
    c_first constant text :=
        case when p_queue = '' and not c_is_default then c_tenant || '/' else p_queue end;
    v_room bigint := 4 << 20;
begin
    for queue, timer_key, message_id, blob in
        select timer.queue, timer.timer_key, timer.message_id, timer.blob
        from queen.log_timers timer
        where (timer.queue, timer.timer_key) > (c_first collate "C", p_key collate "C")
          and (c_is_default or timer.queue < (c_tenant || '0') collate "C") -- the byte after /
          and queen.name_tenant_v1(timer.queue) = c_tenant
          and not queen.name_is_filter_v1(timer.queue)
          and timer.reopens is not true
        order by timer.queue, timer.timer_key
        limit 1000
    loop
        return next;
        v_room := v_room - octet_length(blob);
        exit when v_room <= 0;
    end loop;
end
$$;
