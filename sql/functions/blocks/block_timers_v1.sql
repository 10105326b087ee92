-- block_timers_v1: the next timers of the caller's tenant, for a worker to read their producers.
--
-- Parameters: p_queue, p_key  the last timer of the page before; '' at first
-- Returns:    up to 1,000, or about 4 MiB. A replay is left out, because its producer did not ask
--             for it.
-- Algorithm:  queue by queue, because the default tenant's names lie among those of all others
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.block_timers_v1(p_queue text, p_key text)
returns table (queue text, timer_key text, message_id uuid, blob bytea)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    c_tenant constant text := queen.scope_tenant_v1();
    c_is_default constant boolean := c_tenant = queen.tenant_default_v1();
    v_key text := p_key;
    v_rows_left int := 1000;
    v_bytes_left bigint := 4 << 20;
begin
    queue := case when p_queue = '' and not c_is_default then c_tenant || '/' else p_queue end;
    loop
        if queen.name_tenant_v1(queue) = c_tenant and not queen.name_is_filter_v1(queue) then
            for timer_key, message_id, blob in
                select timer.timer_key, timer.message_id, timer.blob
                from queen.log_timers timer
                where timer.queue = block_timers_v1.queue collate "C"
                  and timer.timer_key > v_key collate "C"
                  and timer.reopens is not true
                order by timer.timer_key
                limit v_rows_left
            loop
                return next;
                v_rows_left := v_rows_left - 1;
                v_bytes_left := v_bytes_left - octet_length(blob);
                if v_rows_left = 0 or v_bytes_left <= 0 then
                    return;
                end if;
            end loop;
        end if;
        queue := (select min(timer.queue) from queen.log_timers timer
                  where timer.queue > block_timers_v1.queue collate "C");
        exit when queue is null
            or not c_is_default and queue >= (c_tenant || '0') collate "C"; -- the byte after /
        v_key := '';
    end loop;
end
$$;
