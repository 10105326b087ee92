-- kv_sweep_v1: deletes expired keys and tombstones, a bounded step.
--
-- Parameters: p_limit  most rows
-- Returns:    rows deleted
-- Tables:     kv (delete)
-- Locks:      the deleted rows; those that somebody holds are passed over
create or replace function queen.kv_sweep_v1(p_limit int)
returns int
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_rows int;
begin
    delete from queen.kv k
    where k.ctid = any (array(select x.ctid from queen.kv x
                              where x.expires_at <= now()
                              order by x.expires_at limit p_limit
                              for update skip locked));
    get diagnostics v_rows = row_count;
    return v_rows;
end
$$;
