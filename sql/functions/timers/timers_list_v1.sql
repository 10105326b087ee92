-- timers_list_v1: the caller's timers without their messages, in byte order of queue and key.
--
-- Parameters: p_queue, p_key              '' = all
--             p_after_queue, p_after_key  exclusive, with the queue's plain name; '' = from the first
--             p_limit
-- Returns:    the answer of GET /api/v1/resources/timers, as text
-- Algorithm:  goes from queue to queue, so a queue outside the scope costs one look-up.
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_list_v1(p_queue text, p_key text, p_after_queue text, p_after_key text, p_limit int)
returns text
language plpgsql stable
set enable_seqscan = off
set enable_bitmapscan = off
set enable_sort = off
set plan_cache_mode = force_custom_plan
set jit = off
as $$
declare
    c_prefix constant text := queen.tenant_prefix_v1(queen.scope_tenant_v1());
    c_after constant text collate "C" := queen.name_stored_v1(queen.scope_tenant_v1(), nullif(p_after_queue, ''));
    v_queue text collate "C" := coalesce(nullif(p_queue, ''), c_after, c_prefix);
    v_timers json[] := '{}';
begin
    while starts_with(v_queue, c_prefix) and cardinality(v_timers) <= p_limit loop
        if queen.scope_has_v1(v_queue) and (v_queue < c_after) is not true then
            v_timers := v_timers || array(
                select json_build_object('queue', queen.name_plain_v1(t.queue), 'timerKey', t.timer_key, 'partition', t.partition,
                                         'deliverAt', queen.time_text_v1(t.deliver_at)::json, 'lastError', t.last_error)
                from queen.log_timers t
                where t.queue = v_queue and (p_key = '' or t.timer_key = p_key)
                  and t.timer_key > case when v_queue = c_after then p_after_key else '' end
                order by t.timer_key limit p_limit + 1 - cardinality(v_timers));
        end if;
        exit when p_queue <> '';
        v_queue := (select t.queue from queen.log_timers t where t.queue > v_queue order by t.queue limit 1);
    end loop;
    return json_build_object('timers', v_timers[1:p_limit], 'more', cardinality(v_timers) > p_limit)::text;
end
$$;
