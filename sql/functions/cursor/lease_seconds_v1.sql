-- lease_seconds_v1: the length of a new lease: what the pop asks for, or else the queue's
-- leaseTime.
create or replace function queen.lease_seconds_v1(p_queue queen.queues, p_asked int)
returns int
language sql immutable
as $$
    select case when p_asked > 0 then p_asked else p_queue.lease_time end;
$$;
