-- lease_is_live_v1: whether anyone holds the cursor. Never NULL. An expired lease stays on the row
-- until the next claim.
create or replace function queen.lease_is_live_v1(p_cursor queen.log_consumers, p_now timestamptz)
returns boolean
language sql immutable
as $$
    select (p_cursor.lease_expires_at >= p_now) is true;
$$;
