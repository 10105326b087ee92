-- sqs_job_lock_v1: locks and returns an open row of log_jobs, if its last lease had this id. That
-- lease may have ended.
--
-- Tables:     log_jobs (read)
-- Locks:      the row FOR UPDATE
create or replace function queen.sqs_job_lock_v1(
    p_group_id bigint, p_partition_id uuid, p_offset bigint, p_worker text
)
returns queen.log_jobs
language plpgsql
as $$
declare
    v_job queen.log_jobs;
begin
    select *
    into v_job
    from queen.log_jobs j
    where j.group_id = p_group_id and j.partition_id = p_partition_id and j."offset" = p_offset
    limit 1
    for update;
    if v_job.worker_id = p_worker and v_job.due_at < 'infinity' then
        return v_job;
    end if;
    return null;
end
$$;
