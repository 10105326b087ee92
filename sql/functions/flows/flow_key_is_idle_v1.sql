-- flow_key_is_idle_v1: whether a row of flow_keys says no more than its absence would.
create or replace function queen.flow_key_is_idle_v1(p_key queen.flow_keys)
returns boolean
language sql immutable
as $$
    select (p_key.open, p_key.cooling, p_key.resting, p_key.delayed) = (0, 0, 0, 0)
    and coalesce(p_key.limited_due_at, p_key.final_due_at, p_key.rests_since) is null;
$$;
