-- scope_queue_ids_v1: the ids of visible_queues_v1.
--
-- Tables:     queues (read)
create or replace function queen.scope_queue_ids_v1()
returns setof uuid
language sql stable
as $$
    select queue.id from queen.visible_queues_v1() as queue;
$$;
