-- kv_row_v1: the row of a key, which may be expired or a tombstone.
--
-- Returns:    the row and where it is stored, or no row
-- Algorithm:  reads the primary key backwards, so it stops before the old versions of earlier
--             generations.
--             The caller turns enable_sort off, because a sort would read them all.
-- Tables:     kv (read)
-- Locks:      none
create or replace function queen.kv_row_v1(p_ns text, p_key text)
returns table (
    place tid,
    key text,
    value text,
    version bigint,
    expires_at timestamptz,
    updated_at timestamptz,
    renewed_from bigint,
    generation bigint,
    deleted boolean
)
language sql stable
as $$
    select k.ctid, k.key, k.value, k.version, k.expires_at, k.updated_at, k.renewed_from,
           k.generation, k.deleted
    from queen.kv k
    where k.namespace = p_ns and k.key = p_key
    order by k.generation desc
    limit 1;
$$;
