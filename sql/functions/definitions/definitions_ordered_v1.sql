-- definitions_ordered_v1: a warning for each of these queues that is no job queue.
--
-- Returns:    as queues_apply_v1. It is volatile in order to see what the calling statement has
--             changed.
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.definitions_ordered_v1(p_queues text[])
returns table (
    queue_name text,
    kind text,
    subject text,
    old_value text,
    new_value text,
    schedule queen.schedules
)
language sql volatile
as $$
    select q.name, 'warning',
           'it is not a job queue; check its name, and its options profile, leaseScope and spread',
           null, null, null::queen.schedules
    from queen.queues q
    where q.name = any (p_queues) and queen.spread_in_effect_v1(q.spread, q.lease_scope) >= 0;
$$;
