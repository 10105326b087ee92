-- log_catalog_named_v1: log_catalog_v1 by the partition's name.
--
-- Tables:     log_catalog (read)
-- Locks:      none
create or replace function queen.log_catalog_named_v1(p_queue_id uuid, p_name text)
returns setof queen.log_catalog
language sql stable
as $$
    select k.*
    from queen.log_catalog k
    where k.queue_id = p_queue_id and k.name = p_name
    limit 1;
$$;
