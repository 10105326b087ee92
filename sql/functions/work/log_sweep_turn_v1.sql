-- log_sweep_turn_v1: whether this transaction may change or delete rows of log_work and log_totals.
-- One may at a time.
--
-- Locks:      advisory (try)
create or replace function queen.log_sweep_turn_v1()
returns boolean
language sql
as $$
    select pg_try_advisory_xact_lock(hashtextextended('queen.log_sweep', 42));
$$;
