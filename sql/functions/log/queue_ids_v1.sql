-- queue_ids_v1: the ids of these queues. A caller that selected by name and ordered by id could
-- read every queue instead.
--
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queue_ids_v1(p_names text[])
returns table (id uuid)
language sql stable
as $$
    select q.id from queen.queues q where q.name = any (p_names);
$$;
