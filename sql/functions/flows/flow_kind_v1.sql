-- flow_kind_v1: the column `kind` for the flow of a push, or for an array of its field names.
create or replace function queen.flow_kind_v1(p_flow jsonb)
returns int
language sql immutable
as $$
    select case when p_flow ? 'after' then 2 when p_flow ? 'concurrency' then 1 else 0 end;
$$;
