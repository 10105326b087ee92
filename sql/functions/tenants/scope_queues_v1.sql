-- scope_queues_v1: the caller's queues claim, or NULL when the caller may use all queues of its
-- tenant.
create or replace function queen.scope_queues_v1()
returns jsonb
language sql stable
as $$
    select nullif(split_part(substr(queen.scope_v1(), 37), e'\n', 1), '')::jsonb;
$$;
