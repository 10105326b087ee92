-- age_limits_turn_v1: whether this transaction may delete by age, or count losses in another way.
-- Only one does at a time.
--
-- Parameters: p_wait  wait for the turn; the caller must hold no other lock
-- Locks:      advisory
create or replace function queen.age_limits_turn_v1(p_wait boolean default false)
returns boolean
language plpgsql
as $$
declare
    c_key constant bigint := hashtextextended('queen.log_retention_expired', 42);
begin
    if p_wait then
        perform pg_advisory_xact_lock(c_key);
    end if;
    return pg_try_advisory_xact_lock(c_key);
end
$$;
