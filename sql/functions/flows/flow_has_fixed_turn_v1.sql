-- flow_has_fixed_turn_v1: whether a job with this flow takes its turn by its push, and not by its
-- own time.
create or replace function queen.flow_has_fixed_turn_v1(p_flow jsonb)
returns boolean
language sql immutable
as $$
    select p_flow ? 'after' and p_flow @> '{"strict": true}';
$$;
