-- locks_call_v2: answers POST /api/v1/locks.
--
-- Parameters: p_ops  an array of operations for lock_apply_v1, each on another lock
-- Raises:     QS001 kv_disabled, unless the call only releases
-- Tables:     kv, system_state (read)
-- Locks, in order: those of lock_apply_v1, ascending by namespace and key
create or replace function queen.locks_call_v2(p_ops jsonb)
returns text
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
as $$
declare
    v_results text[] := '{}';
    v_op jsonb;
    v_index int;
begin
    for v_op, v_index in
        select e.op, e.ord - 1
        from jsonb_array_elements(p_ops) with ordinality as e (op, ord)
        order by (e.op ->> 'ns') collate "C", (e.op ->> 'name' || '#') collate "C"
    loop
        if v_op ->> 'op' <> 'release' then
            perform queen.kv_require_on_v1();
        end if;
        v_results[v_index] := format(
            '{"index":%s,"op":%s,"name":%s,%s}', v_index, v_op -> 'op', v_op -> 'name',
            queen.lock_apply_v1(v_op));
    end loop;
    return '{"results":[' || array_to_string(v_results, ',') || ']}';
end
$$;
