-- lock_permits_v1: the live permits of a lock. A permit is the key <name>#<slot>.
--
-- Parameters: p_ns  the stored namespace
-- Returns:    owner is JSON text. It is cut from the value, because a client can put any JSON under
--             such a key.
-- Algorithm:  steps backwards from key to key, to pass over old generations as kv_row_v1 does.
-- Tables:     kv (read)
-- Locks:      none
create or replace function queen.lock_permits_v1(p_ns text, p_name text, p_now timestamptz)
returns table (
    slot int,
    owner text,
    token bigint,
    since timestamptz,
    expires_at timestamptz,
    renewed_at timestamptz
)
language sql stable
as $$
    with recursive keys (key, value, version, created_at, expires_at, updated_at, deleted) as (
        select (p_name || '$') collate "C", null::text, null::bigint, null::timestamptz,
               null::timestamptz, null::timestamptz, true
        union all
        select x.*
        from keys
        cross join lateral (
            select k.key, k.value, k.version, k.created_at, k.expires_at, k.updated_at, k.deleted
            from queen.kv k
            where k.namespace = p_ns and k.key > p_name || '#' and k.key < keys.key
            order by k.key desc, k.generation desc
            limit 1
        ) as x
    )
    select substring(k.key from '#([0-9]{1,4})$')::int,
           coalesce(substring(k.value from e'^\\{"owner":("(?:[^"\\\\]|\\\\.)*")'), 'null'),
           k.version, k.created_at, k.expires_at, k.updated_at
    from keys k
    where queen.kv_is_live_v1(k.deleted, k.expires_at, p_now) and k.key ~ '^[^#]*#[0-9]{1,4}$';
$$;
