-- filter_active_v1: the partitions of a source whose copies are not at rest.
--
-- Tables:     queues, log_catalog, those of log_active_v1 (read)
-- Locks:      none
create or replace function queen.filter_active_v1(p_queue_id uuid)
returns table (id uuid)
language sql stable
as $$
    select distinct original.id
    from queen.queues hidden,
         queen.log_active_v1(hidden.id) as active,
         queen.log_catalog_v1(active.id) as copies,
         queen.log_catalog_named_v1(p_queue_id, copies.name) as original
    where hidden.filter_of = p_queue_id;
$$;
