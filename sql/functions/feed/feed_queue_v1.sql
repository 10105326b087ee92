-- feed_queue_v1: a queue's row, if the queue belongs in a tenant's feed. Nothing else decides that.
--
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.feed_queue_v1(p_tenant uuid, p_queue_id uuid)
returns setof queen.queues
language sql stable
as $$
    select q.*
    from queen.queues q
    where q.id = p_queue_id
      and q.filter_of is null
      and queen.name_tenant_v1(q.name) = p_tenant::text
    limit 1;
$$;
