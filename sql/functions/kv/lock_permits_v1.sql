-- lock_permits_v1: the live permits of a lock. A permit is the key <name>#<slot>.
--
-- Parameters: p_ns  the stored namespace
-- Returns:    owner is JSON text. It is cut from the value, because a client can put any JSON under such a key.
-- Tables:     kv (read)
-- Locks:      none
create or replace function queen.lock_permits_v1(p_ns text, p_name text, p_now timestamptz)
returns table (slot int, owner text, token bigint, since timestamptz, expires_at timestamptz, renewed_at timestamptz)
language sql stable
as $$
    select substring(k.key from '#([0-9]{1,4})$')::int,
           coalesce(substring(k.value from '^\{"owner":("(?:[^"\\]|\\.)*")'), 'null'),
           k.version, k.created_at, k.expires_at, k.updated_at
    from queen.kv k
    where k.namespace = p_ns and k.key > p_name || '#' and k.key < p_name || '$'
      and k.key ~ '^[^#]*#[0-9]{1,4}$' and (k.expires_at is null or k.expires_at > p_now);
$$;
