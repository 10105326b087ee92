-- job_is_filed_v1: whether a cancelled row only stands for a dead letter that job_dead_letter_v1
-- filed. Never NULL.
--
-- Tables:     those of job_is_dead_v1
-- Locks:      none
create or replace function queen.job_is_filed_v1(p_job queen.log_jobs, p_group text)
returns boolean
language sql stable
as $$
    select case
        when p_job.due_at = 'infinity' and p_job.ended_at is null
            then queen.job_is_dead_v1(p_job.partition_id, p_group, p_job."offset")
        else false
    end;
$$;
