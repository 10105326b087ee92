-- bookmark_v1: what this session remembers of a scan.
--
-- Returns:    place     where the scan resumes, as its caller wrote it
--             snapshot, own_xid  which writers it had seen (bookmark_writers_v1)
--             began_at  when it last started from the beginning. All are NULL if it must do so now.
-- Tables:     none
-- Locks:      none
create or replace function queen.bookmark_v1(
    p_name text,
    out place text,
    out snapshot pg_snapshot,
    out own_xid xid8,
    out began_at timestamptz
)
language plpgsql stable
as $$
declare
    c_saved constant text[] := nullif(current_setting('queen.bookmark_' || p_name, true), '');
begin
    if now() - c_saved[4]::timestamptz between interval '0' and queen.bookmark_lifetime_v1() then
        place := c_saved[1];
        snapshot := c_saved[2];
        own_xid := c_saved[3];
        began_at := c_saved[4];
    end if;
end
$$;
