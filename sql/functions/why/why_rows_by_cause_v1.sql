-- why_rows_by_cause_v1: a sample of a cursor's open rows in which every cause appears.
--
-- Parameters: p_limit  most rows of each class
-- Returns:    the oldest rows of each class. unlisted: in the first row of a class, how many of its
--             rows were left out; otherwise 0
-- Algorithm:  the rows of a class agree in all that why_queue_v1 reads to choose a cause and to
--             put failing entries first.
-- Tables:     those of jobs_open_v1 (read)
-- Locks:      none
create or replace function queen.why_rows_by_cause_v1(
    p_group_id bigint,
    p_partition_id uuid,
    p_floor timestamptz,
    p_now timestamptz,
    p_limit bigint
)
returns table ("offset" bigint, unlisted bigint)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
#variable_conflict use_column
begin
    return query
    select ranked."offset",
           case when ranked.place = 1 then greatest(ranked.alike - p_limit, 0) else 0 end
    from (
        select job."offset",
               row_number() over (class order by job."offset") as place,
               count(*) over class as alike
        from queen.jobs_open_v1(p_group_id, p_partition_id, p_floor) as job
        window class as (
            partition by job.due_at < p_now, job.leased_at is null, job.ended_at is null,
                         least(job.attempts, 2), queen.job_expiries_v1(job, p_now),
                         job.late_ack_expiries, (job.reprieve).deadline is null,
                         (queen.job_error_v1(job)).error = queen.duplicate_step_error_v1())
    ) as ranked
    where ranked.place <= p_limit;
end
$$;
