-- why_crash_loop_v1: why the leases of a cursor keep expiring.
--
-- Parameters: columns of why_cursors_v2
-- Returns:    one row. slow: the consumer lives, for its acks arrive too late; crashing: none
--             arrive
create or replace function queen.why_crash_loop_v1(
    p_batch_end bigint, p_expiries int, p_expiries_since_late_ack int, p_isolating boolean
)
returns table (slow boolean, crashing boolean)
language sql immutable
as $$
    select s.slow,
           p_batch_end is not null
           and not s.slow
           and p_expiries >= case when p_isolating then 1 else 2 end
    from (select (p_batch_end is not null and p_expiries_since_late_ack < 2) is true as slow) as s;
$$;
