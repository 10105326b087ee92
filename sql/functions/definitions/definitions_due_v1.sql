-- definitions_due_v1: the definitions that the answer to a heartbeat asks its worker for.
--
-- Returns:    a JSON array of queue names; NULL if the worker is not known to have definitions.
--             It is volatile in order to see the heartbeat of the calling statement.
-- Tables:     defining_workers, those of definitions_replaceable_v1 (read)
-- Locks:      none
create or replace function queen.definitions_due_v1(p_id text)
returns text
language plpgsql volatile
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_key constant bytea := queen.worker_key_v1(p_id);
    v_worker queen.defining_workers;
begin
    select * into v_worker from queen.defining_workers w where w.key = c_key;
    if not found then
        return null;
    end if;
    return to_json(
        array(
            select queen.name_plain_v1(u.name)
            from unnest(queen.definitions_replaceable_v1(v_worker, v_worker.queues)) as u (name)
            order by 1
        ));
end
$$;
