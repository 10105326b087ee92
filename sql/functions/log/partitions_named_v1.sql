-- partitions_named_v1: the partitions that a client means by a name. Default includes the job
-- partition.
--
-- Tables:     log_catalog (read)
-- Locks:      none
create or replace function queen.partitions_named_v1(p_queue_id uuid, p_name text)
returns setof uuid
language plpgsql stable
rows 1
as $$
begin
    return query
    select k.id
    from queen.log_catalog_named_v1(p_queue_id, p_name) as k
    union all
    select k.id
    from queen.log_catalog_named_v1(p_queue_id, queen.job_partition_name_v1()) as k
    where p_name = 'Default';
end
$$;
