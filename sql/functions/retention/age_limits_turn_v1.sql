-- age_limits_turn_v1: whether this transaction may delete by age. Only one does at a time.
--
-- Locks:      advisory (try)
create or replace function queen.age_limits_turn_v1()
returns boolean
language sql
as $$
    select pg_try_advisory_xact_lock(hashtextextended('queen.log_retention_expired', 42));
$$;
