-- storage_settle_v1: waits for a checkpoint if the database has shrunk.
--
-- Parameters: p_size  what the last call returned
-- Returns:    the database's size before the checkpoint; p_size, except in a private cluster with
--             little room (queen.wal_tight)
-- Algorithm:  a recovery replays every change since the last checkpoint, so a table that was
--             truncated or rewritten since then first grows to its old size again. If that space
--             has been taken meanwhile, PostgreSQL cannot start.
-- Tables:     none
-- Locks:      none
create or replace function queen.storage_settle_v1(p_size bigint)
returns bigint
language plpgsql
as $$
declare
    v_size bigint := p_size;
begin
    if current_setting('queen.wal_tight', true) = 'on' and current_setting('is_superuser') = 'on'
    then
        v_size := pg_database_size(current_database());
    end if;
    if v_size < p_size then
        checkpoint;
    end if;
    return v_size;
end
$$;
