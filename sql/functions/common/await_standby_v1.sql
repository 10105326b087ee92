-- await_standby_v1: makes this transaction's commit wait for the synchronous standbys, as a write
-- would.
--
-- Call it in every branch that reports "already done" without writing or locking a row. The commit
-- that such a branch reads may be on no standby yet: a restart or a cancel ends the wait and leaves
-- the commit visible.
--
-- Algorithm:  PostgreSQL waits only for a transaction that has an id and wrote WAL. An empty
--             transactional message provides both, at any wal_level and without privileges. WAL is
--             replicated in order, so a standby that confirms this commit has every commit that
--             this transaction saw.
-- Tables:     none
-- Locks:      none
create or replace function queen.await_standby_v1()
returns void
language plpgsql
as $$
begin
    if current_setting('synchronous_standby_names') <> '' then
        perform pg_logical_emit_message(true, 'queen', ''::text);
    end if;
end
$$;
