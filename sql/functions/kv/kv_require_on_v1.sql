-- kv_require_on_v1: refuses a key/value call while the operator's switch is off.
--
-- Raises:     QS001 kv_disabled
-- Tables:     system_state (read)
-- Locks:      none
create or replace function queen.kv_require_on_v1()
returns void
language plpgsql stable
as $$
begin
    if not queen.switch_is_on_v1('kv_enabled') then
        raise exception 'kv_disabled: key/value is switched off' using errcode = 'QS001';
    end if;
end
$$;
