-- log_work_hold_v1: keeps the floor of log_work below the rows that this transaction is about to
-- insert.
--
-- Call it before every insert. log_work_holders_v1 reads the lock's key, which is a rounded
-- position.
-- Tables:     none
-- Locks:      advisory (shared); nobody takes it exclusively
create or replace function queen.log_work_hold_v1()
returns void
language plpgsql
as $$
begin
    perform pg_advisory_xact_lock_shared(x'71776b66'::int, (s.last_value >> 14)::int)
    from queen.log_work_position_seq s;
end
$$;
