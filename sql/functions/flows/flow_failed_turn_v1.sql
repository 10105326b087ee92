-- flow_failed_turn_v1: the turn that a step of a chain takes over from the failures that it
-- replaces.
--
-- Parameters: p_failures  NULL = none; p_upto  the step's own turn
-- Returns:    NULLs if none of them is an earlier step
-- Tables:     flow_jobs (read)
-- Locks:      the caller holds the failures
create or replace function queen.flow_failed_turn_v1(
    p_failures uuid[], p_upto timestamptz, out due_at timestamptz, out turn_id uuid
)
language plpgsql strict
as $$
begin
    select f.due_at, queen.flow_turn_beside_v1(f)
    into due_at, turn_id
    from queen.flow_jobs f
    where f.message_id = any (p_failures) and (f.after is not null and f.due_at <= p_upto) is true
    order by f.due_at
    limit 1;
end
$$;
