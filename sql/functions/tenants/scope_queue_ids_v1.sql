-- scope_queue_ids_v1: the ids of the queues that the caller may see.
--
-- Tables:     queues (read)
create or replace function queen.scope_queue_ids_v1()
returns setof uuid
language sql stable
as $$
    select q.id from queen.queues q where queen.scope_has_v1(q.name);
$$;
