-- lock_owner_wait_v1: waits for an owner's other acquires and renewals of a lock to end. Row locks
-- cannot order them, because they may write different permits.
--
-- Parameters: p_owner  JSON text; 'null' waits for nothing
-- Returns:    the time after the wait, by which the caller judges expiry
-- Locks:      advisory, on the lock and owner; it must come before this lock's permits
create or replace function queen.lock_owner_wait_v1(p_ns text, p_name text, p_owner text)
returns timestamptz
language sql
as $$
    select pg_advisory_xact_lock(hashtextextended(p_ns || '#' || p_name || '#' || p_owner, 0))
    where p_owner <> 'null';
    select clock_timestamp();
$$;
