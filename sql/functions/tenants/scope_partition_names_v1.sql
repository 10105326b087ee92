-- scope_partition_names_v1: the names by which grants judge the partitions with these ids.
--
-- Returns:    a row for each id that a partition of the caller's tenant has, whatever queues the
--             caller may see. The ordinal is its place in p_ids, from 1. The queue's name is plain.
-- Algorithm:  the limits keep the look-ups from becoming joins, which may read all partitions.
-- Tables:     log_catalog, queues (read)
-- Locks:      none
create or replace function queen.scope_partition_names_v1(p_ids uuid[])
returns table (ordinal bigint, queue text, partition text)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    return query
    select sent.ordinal, queen.name_plain_v1(q.name), p.name
    from unnest(p_ids) with ordinality as sent (id, ordinal)
    cross join lateral (select c.queue_id, c.name from queen.log_catalog_v1(sent.id) c limit 1) as p
    cross join lateral (select x.name from queen.queues x where x.id = p.queue_id limit 1) as q
    where queen.name_tenant_v1(q.name) = queen.scope_tenant_v1();
end
$$;
