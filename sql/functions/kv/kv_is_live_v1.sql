-- kv_is_live_v1: whether a key's row holds a value at p_now.
--
-- Tables:     none
-- Locks:      none
create or replace function queen.kv_is_live_v1(
    p_deleted boolean, p_expires_at timestamptz, p_now timestamptz
)
returns boolean
language sql immutable
as $$
    select not p_deleted and (p_expires_at is null or p_expires_at > p_now);
$$;
