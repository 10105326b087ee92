-- storage_pace_v1: a condition for bulk deletions that is always true, and keeps their WAL from
-- filling a small disk.
--
-- Parameters: p_bytes  of the row. Deleting it writes about as much WAL, and faster than
--                 checkpoints recycle it.
-- Algorithm:  the keeper sets queen.wal_tight in the private cluster (app/keeper/headroom.c). The
--             WAL is then checked once in 256 kB on average. The call is inlined, so it costs next
--             to nothing otherwise.
-- Tables:     none
-- Locks:      none
create or replace function queen.storage_pace_v1(p_bytes int)
returns boolean
language sql
as $$
    select case
        when current_setting('queen.wal_tight', true) = 'on' and random() * 262144 < p_bytes + 1024
            then queen.storage_checkpoint_v1()
        else true
    end;
$$;
