-- log_sweep_turn_await_v1: waits until log_sweep_turn_v1 is true for this transaction. The caller
-- must hold no lock yet.
--
-- Locks:      advisory
create or replace function queen.log_sweep_turn_await_v1()
returns void
language sql
as $$
    select pg_advisory_xact_lock(hashtextextended('queen.log_sweep', 42));
$$;
