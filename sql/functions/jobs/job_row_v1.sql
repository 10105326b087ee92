-- job_row_v1: one row of log_jobs. The limit keeps a caller's conditions from choosing another
-- index.
--
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.job_row_v1(p_group_id bigint, p_partition_id uuid, p_offset bigint)
returns setof queen.log_jobs
language sql stable
as $$
    select j.*
    from queen.log_jobs j
    where j.group_id = p_group_id and j.partition_id = p_partition_id and j."offset" = p_offset
    limit 1;
$$;
