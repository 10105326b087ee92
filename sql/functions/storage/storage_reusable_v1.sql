-- storage_reusable_v1: bytes inside log_segments that new messages can fill without growing its
-- files.
--
-- Returns:    an estimate from at most 20,000 pages of the table and of its TOAST table; 0 if the
--             role cannot measure
-- Algorithm:  reads the free space map, so only what a vacuum has freed counts, and in units of
--             2,000 bytes, which any row fits into. That needs the module pg_freespacemap. If its
--             extension is not installed, a superuser declares the function for the session, so
--             that dumps do not depend on it. It may be the caller's own function, so this one must
--             not run with the owner's rights.
-- Tables:     none
-- Locks:      ACCESS SHARE on log_segments
create or replace function queen.storage_reusable_v1()
returns bigint
language plpgsql
as $$
declare
    v_function text;
    v_bytes bigint;
begin
    select format('%s.pg_freespace', e.extnamespace::regnamespace)
    into v_function
    from pg_extension e
    where e.extname = 'pg_freespacemap';
    if not found then
        v_function := 'pg_temp.pg_freespace';
        if current_setting('is_superuser') = 'off' then
            return 0;
        elsif to_regproc(v_function) is null then
            create function pg_temp.pg_freespace(regclass, bigint) returns smallint
            as '$libdir/pg_freespacemap', 'pg_freespace' language c strict;
        end if;
    end if;
    execute format($sql$
        select coalesce(sum(%s(r.oid, page) / 2000 * 2000 * s.stride), 0)
        from pg_class c, unnest(array[c.oid, c.reltoastrelid]) as r (oid),
             lateral (
                 select pg_relation_size(r.oid) / current_setting('block_size')::int
             ) as n (pages),
             lateral (select n.pages / 20000 + 1) as s (stride),
             generate_series(0, n.pages - 1, s.stride) as page
        where c.oid = 'queen.log_segments'::regclass$sql$, v_function) into v_bytes;
    return v_bytes;
exception when insufficient_privilege or undefined_file then
    return 0;
end
$$;
