-- log_catalog_v1: a partition's row in the catalog. The limit keeps a join from reading the whole
-- table.
--
-- Tables:     log_catalog (read)
-- Locks:      none
create or replace function queen.log_catalog_v1(p_id uuid)
returns setof queen.log_catalog
language sql stable
as $$
    select k.* from queen.log_catalog k where k.id = p_id limit 1;
$$;
