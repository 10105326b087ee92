-- jobs_cancelled_early_v1: whether a partition has jobs that were cancelled while its queue had no
-- group (job_group_v1).
--
-- Such a partition stays active, and figures without a cursor are those of group 0.
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.jobs_cancelled_early_v1(p_partition_id uuid)
returns boolean
language plpgsql stable
as $$
begin
    return exists (
        select
        from queen.log_jobs j
        where j.group_id = 0 and j.partition_id = p_partition_id
    );
end
$$;
