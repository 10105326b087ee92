-- lease_renew_at_v1: until when acks need not renew a lease that is granted or renewed at p_now.
--
-- The lease's length counts from this time. So every ack leaves the consumer the whole length, and
-- a quick consumer does not rewrite all its cursors with each ack.
create or replace function queen.lease_renew_at_v1(p_now timestamptz, p_seconds int)
returns timestamptz
language sql stable
as $$
    select p_now + make_interval(secs => least(p_seconds / 10.0::float8, 1));
$$;
