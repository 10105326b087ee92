-- bookmark_set_v1: notes in the session that a scan has left no row before a place. A rollback
-- undoes it.
--
-- Parameters: p_snapshot  that of the scan, or an earlier one. The default suits a caller that is
--                 stable.
-- Algorithm:  a snapshot does not list its own transaction, which may still write. On a standby it
--             lists no running ones, so nothing is noted there.
-- Tables:     none
-- Locks:      none
create or replace function queen.bookmark_set_v1(
    p_name text, p_place text, p_snapshot pg_snapshot default pg_current_snapshot()
)
returns void
language plpgsql stable
as $$
declare
    c_began_at constant timestamptz := coalesce((queen.bookmark_v1(p_name)).began_at, now());
    c_saved constant text[] := array[
        p_place, p_snapshot::text, pg_current_xact_id_if_assigned()::text, c_began_at::text];
begin
    if not pg_is_in_recovery() then
        perform set_config('queen.bookmark_' || p_name, c_saved::text, false);
    end if;
end
$$;
