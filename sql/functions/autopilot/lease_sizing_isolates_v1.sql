-- lease_sizing_isolates_v1: whether a failure or an expiry limits a batch of this sizing, which
-- then shares no lease. Never NULL.
create or replace function queen.lease_sizing_isolates_v1(p_sizing queen.lease_sizing)
returns boolean
language sql immutable
as $$
    select coalesce(p_sizing.alone_upto, p_sizing.batch_limit) is not null;
$$;
