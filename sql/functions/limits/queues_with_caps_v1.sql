-- queues_with_caps_v1: the queues of all tenants in which maxConcurrency may hold some group.
--
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queues_with_caps_v1()
returns setof queen.queues
language sql stable
as $$
    select queues.*
    from queen.queues
    where queues.max_concurrency > 0
    union all
    select queues.*
    from queen.queues
    where queues.group_overrides is not null
      and (queues.max_concurrency > 0) is not true
      and queues.group_overrides @? '$.*.max_concurrency ? (@ > 0)';
$$;
