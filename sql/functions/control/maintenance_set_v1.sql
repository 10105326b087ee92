-- maintenance_set_v1: turns a maintenance switch on or off.
--
-- Parameters: p_key      maintenance_mode or pop_maintenance_mode
--             p_enabled  what it shall be
-- Returns:    one row: both switches as they are now
-- Algorithm:  updated_at moves only with the switch, because why_queue_v1 counts a group's idle time from it.
-- Tables:     system_state (upsert)
-- Locks:      the row of system_state
create or replace function queen.maintenance_set_v1(p_key text, p_enabled boolean)
returns table (push boolean, pop boolean)
language plpgsql
as $$
begin
    if p_key is null or p_key not in ('maintenance_mode', 'pop_maintenance_mode') or p_enabled is null then
        raise exception 'no such switch: %', p_key using errcode = '22023';
    end if;
    insert into queen.system_state as s (key, value, updated_at)
    values (p_key, jsonb_build_object('enabled', p_enabled), case when p_enabled then clock_timestamp() else 'epoch' end)
    on conflict (key) do update
    set value = excluded.value, updated_at = case when s.value = excluded.value then s.updated_at else clock_timestamp() end;
    return query select g.push, g.pop from queen.maintenance_get_v1() as g;
end
$$;
