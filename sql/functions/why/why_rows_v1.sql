-- why_rows_v1: the open rows of a cursor, each described as why_cursors_v2 describes a cursor with
-- one message.
--
-- Parameters: p_offset  only this one; NULL = all
--             p_limit   most rows: those with a nack or an expired lease first, then the oldest
-- Returns:    reason  leased, retry_pause or crash_loop; NULL = it is ready. blob  its own segment,
--             if it has one
-- Algorithm:  of many rows, the oldest usually have enough nacks to fill the page, and the rest is
--             not read.
-- Tables:     log_segments, those of jobs_open_v1 (read)
-- Locks:      none
create or replace function queen.why_rows_v1(
    p_group_id bigint,
    p_partition_id uuid,
    p_floor timestamptz,
    p_now timestamptz,
    p_offset bigint,
    p_limit bigint
)
returns table (
    head bigint,
    oldest timestamptz,
    failing boolean,
    attempts int,
    retries_used int,
    lease_expired boolean,
    expiries int,
    batch_end bigint,
    last_error queen.nack_error,
    reason text,
    leased_until timestamptz,
    paused_until timestamptz,
    is_renewed boolean,
    blob bytea,
    expiries_since_late_ack int,
    lease_id text
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
#variable_conflict use_column
declare
    c_many constant bigint := p_limit + 500;
    v_upto bigint := p_offset; -- no later row is shown
begin
    -- 1. With many open rows, find the offset at which the oldest nacked ones fill the page.
    if p_offset is null
        and exists (
            select
            from queen.jobs_open_v1(p_group_id, p_partition_id, p_floor)
            offset c_many
        )
    then
        select earliest."offset"
        into v_upto
        from (
            select log_jobs."offset", log_jobs.due_at, log_jobs.ended_at
            from queen.log_jobs
            where log_jobs.group_id = p_group_id and log_jobs.partition_id = p_partition_id
            order by log_jobs."offset"
            limit c_many
        ) as earliest
        where earliest.due_at < 'infinity' and earliest.ended_at is not null and p_limit is not null
        offset greatest(p_limit - 1, 0)
        limit 1;
    end if;

    -- 2. Describe the rows of the page.
    return query
    select job."offset" as head,
           coalesce(
               job.copied_at,
               (
                   select segment.created_at
                   from queen.log_head_v1(p_partition_id, job."offset") as segment
               )) as oldest,
           job.failing, job.attempts,
           job.failures as retries_used,
           job.state = 'ready' and job.leased_at is not null as lease_expired,
           job.expiries_now as expiries,
           case when job.leased_at is not null then job."offset" end as batch_end,
           job.error as last_error,
           case job.state
               when 'running' then 'leased'
               when 'retrying'
                   then case
                       when (job.reprieve).deadline is null then 'retry_pause'
                       else 'crash_loop'
                   end
           end as reason,
           case when job.state = 'running' then job.due_at end as leased_until,
           case when job.state = 'retrying' then job.due_at end as paused_until,
           queen.why_renews_v1(job.leased_at, job.renewed_at, job.due_at, p_now) as is_renewed,
           job.blob,
           job.expiries_now - job.late_ack_expiries as expiries_since_late_ack,
           case when job.leased_at is not null then job.worker_id collate "default" end as lease_id
    from (
        -- 2a. Choose the page from all open rows, or from those up to v_upto.
        select candidate."offset",
               candidate.ended_at is not null
               or candidate.leased_at is not null
               and (candidate.due_at < p_now
                    or (
                        select job_row.attempts > 1
                        from queen.job_row_v1(
                            p_group_id, p_partition_id, candidate."offset") as job_row
                    )) as failing
        from (
            select open_job."offset", open_job.due_at, open_job.leased_at, open_job.ended_at
            from queen.jobs_open_v1(p_group_id, p_partition_id, p_floor) as open_job
            where v_upto is null
            union all
            (
                select log_jobs."offset", log_jobs.due_at, log_jobs.leased_at, log_jobs.ended_at
                from queen.log_jobs
                where log_jobs.group_id = p_group_id
                  and log_jobs.partition_id = p_partition_id
                  and log_jobs."offset" between coalesce(p_offset, 0) and v_upto
                  and (log_jobs.due_at < 'infinity') is true
                order by log_jobs."offset"
            )
        ) as candidate
        order by failing desc, candidate."offset"
        limit p_limit
    ) as page
    -- 2b. Read each chosen row in full.
    cross join lateral (
        select job_row.*, page.failing,
               queen.job_state_v1(job_row, p_now) as state,
               queen.job_error_v1(job_row) as error,
               queen.job_expiries_v1(job_row, p_now) as expiries_now
        from queen.job_row_v1(p_group_id, p_partition_id, page."offset") as job_row
    ) as job;
end
$$;
