-- scope_queue_ids_v1: the ids of the queues that the caller may see, without hidden ones.
--
-- Tables:     queues (read)
create or replace function queen.scope_queue_ids_v1()
returns setof uuid
language sql stable
as $$
    select q.id from queen.queues q where queen.scope_lists_v1(q.name);
$$;
