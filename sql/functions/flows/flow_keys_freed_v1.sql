-- flow_keys_freed_v1: some keys in which this transaction has freed a place, and whose changes are
-- not counted yet. The others get a wake-up once they are counted.
--
-- Tables:     flow_changes (read)
-- Locks:      none
create or replace function queen.flow_keys_freed_v1()
returns text[]
language plpgsql stable
as $$
declare
    c_most constant int := 20; -- each adds to the timers of one release
    c_own constant xid8 := pg_current_xact_id_if_assigned();
begin
    return array(
        select change.key
        from queen.flow_changes change
        where change.written_by = c_own and change.open + change.cooling < 0
        limit c_most
    );
end
$$;
