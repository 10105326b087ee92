-- log_pop_named_v1: what a pop that names a partition reads: that one, and the group's retries of it.
--
-- Tables:     log_catalog, log_groups (read)
-- Locks:      none
create or replace function queen.log_pop_named_v1(p_queue_id uuid, p_partition text, p_group text)
returns setof uuid
language plpgsql stable
rows 1
as $$
begin
    return query
    select k.id from queen.log_catalog_named_v1(p_queue_id, p_partition) as k
    where case when queen.retry_reader_v1(p_partition) is null then true
               else queen.retry_reader_v1(p_partition) = queen.log_group_id_v1(p_queue_id, p_group) end
    union all
    select k.id from queen.log_groups g, queen.log_catalog_named_v1(p_queue_id, queen.retry_prefix_v1(g.id) || p_partition) as k
    where g.queue_id = p_queue_id and g.consumer_group = p_group;
end
$$;
