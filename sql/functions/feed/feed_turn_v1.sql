-- feed_turn_v1: takes the lock under which a tenant's feed changes.
--
-- Returns:    false if another call holds it, and p_waits is false
-- Tables:     none
-- Locks:      advisory
create or replace function queen.feed_turn_v1(p_tenant uuid, p_waits boolean)
returns boolean
language plpgsql
as $$
declare
    c_key constant bigint := hashtextextended('queen.feed ' || p_tenant, 42);
begin
    if not p_waits then
        return pg_try_advisory_xact_lock(c_key);
    end if;
    perform pg_advisory_xact_lock(c_key);
    return true;
end
$$;
