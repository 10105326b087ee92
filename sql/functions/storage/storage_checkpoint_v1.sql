-- storage_checkpoint_v1: waits for a checkpoint if the WAL has outgrown max_wal_size, which
-- PostgreSQL itself never does.
--
-- Returns:    true
-- Tables:     none
-- Locks:      none
create or replace function queen.storage_checkpoint_v1()
returns boolean
language plpgsql
as $$
begin
    if current_setting('is_superuser') = 'on' then
        if pg_current_wal_insert_lsn() - (pg_control_checkpoint()).redo_lsn
                > pg_size_bytes(current_setting('max_wal_size'))
        then
            checkpoint;
        end if;
    end if;
    return true;
end
$$;
