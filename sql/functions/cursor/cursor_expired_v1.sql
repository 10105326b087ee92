-- cursor_expired_v1: a cursor's columns after an admin has ended its lease.
--
-- The lease expires early, so acks, renewals, the next claim and maxDeliveries treat it like any
-- expired one.
create or replace function queen.cursor_expired_v1(p_now timestamptz)
returns table (lease_expires_at timestamptz)
language sql stable
as $$
    select p_now - interval '1 millisecond';
$$;
