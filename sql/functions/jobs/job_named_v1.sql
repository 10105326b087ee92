-- job_named_v1: the row of the job that a partitionId names; none for the id of a partition.
--
-- Tables:     log_catalog, log_groups, log_jobs (read)
-- Locks:      none
create or replace function queen.job_named_v1(p_id uuid, p_group text)
returns setof queen.log_jobs
language sql stable
as $$
    select j.*
    from queen.log_catalog_v1(queen.job_partition_v1(p_id)) as k
    cross join lateral (
        select x.id
        from queen.log_groups x
        where x.queue_id = k.queue_id and x.consumer_group = p_group
        limit 1
    ) as g
    cross join lateral queen.job_row_v1(g.id, k.id, queen.job_offset_v1(p_id)) as j;
$$;
