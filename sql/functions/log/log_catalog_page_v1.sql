-- log_catalog_page_v1: the partitions of a queue in the order of their names.
--
-- Parameters: p_from   the lowest name; '' = from the first
--             p_limit  NULL = all
-- Tables:     log_catalog (read)
-- Locks:      none
create or replace function queen.log_catalog_page_v1(
    p_queue_id uuid, p_from text, p_limit bigint, p_offset bigint default 0
)
returns table (id uuid, name text)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
begin
    return query
    select k.id, k.name
    from queen.log_catalog k
    where k.queue_id = p_queue_id and k.name >= p_from
    order by k.name
    limit p_limit
    offset p_offset;
end
$$;
