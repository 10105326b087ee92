-- schedules_page_v1: the caller's schedules, in byte order of queue and key.
--
-- Parameters: p_queue                     '' = all queues in the caller's scope
--             p_after_queue, p_after_key  exclusive; '' = from the first
--             p_limit                     most schedules; the page also ends after 4 MiB of
--                 payloads
-- Returns:    the rows, and then one with a NULL payload if there are more
-- Algorithm:  goes from queue to queue, so a queue outside the scope costs one look-up.
-- Tables:     schedules (read)
-- Locks:      none
create or replace function queen.schedules_page_v1(
    p_queue text, p_after_queue text, p_after_key text, p_limit int
)
returns setof queen.schedules
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off
as $$
declare
    c_prefix constant text := queen.tenant_prefix_v1(queen.scope_tenant_v1());
    v_queue text := coalesce(nullif(p_queue, ''), greatest(p_after_queue collate "C", c_prefix));
    v_row queen.schedules;
    v_count int := 0;
    v_bytes bigint := 0;
begin
    while starts_with(v_queue, c_prefix) loop
        if queen.scope_has_v1(v_queue) then
            for v_row in
                select *
                from queen.schedules s
                where s.queue = v_queue
                  and s.key > case when v_queue = p_after_queue then p_after_key else '' end
                order by s.key
                limit p_limit - v_count + 1
            loop
                if v_count = p_limit or v_bytes >= 4 << 20 then
                    v_row.payload := null;
                    return next v_row;
                    return;
                end if;
                return next v_row;
                v_count := v_count + 1;
                v_bytes := v_bytes + length(v_row.payload);
            end loop;
        end if;
        exit when p_queue <> '';
        v_queue := (
            select s.queue
            from queen.schedules s
            where s.queue > v_queue
            order by s.queue
            limit 1
        );
    end loop;
end
$$;
