-- lease_seconds_v1: the length of a new lease: what the pop asks for, or else the group's
-- leaseTime.
create or replace function queen.lease_seconds_v1(p_queue queen.queues, p_group text, p_asked int)
returns int
language sql immutable
as $$
    select case
        when p_asked > 0 then p_asked
        else (queen.options_in_force_v1(p_queue, p_group)).lease_time
    end;
$$;
