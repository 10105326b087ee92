-- why_rows_page_v1: the statement of why_rows_v1, with its parameters and results.
--
-- Parameters: p_upto  no later row is shown; NULL = no bound, and then p_offset is NULL too
-- Algorithm:  it is inlined. Unless the cursor has only a few rows, the caller must turn off sorts.
-- Tables:     log_segments, those of jobs_open_v1 (read)
-- Locks:      none
create or replace function queen.why_rows_page_v1(
    p_group_id bigint,
    p_partition_id uuid,
    p_floor timestamptz,
    p_now timestamptz,
    p_offset bigint,
    p_upto bigint,
    p_limit bigint
)
returns table (
    head bigint,
    oldest timestamptz,
    failing boolean,
    attempts int,
    retries_used int,
    state text,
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
language sql stable
as $$
    select job."offset" as head,
           coalesce(
               job.copied_at,
               (
                   select segment.created_at
                   from queen.log_head_v1(p_partition_id, job."offset") as segment
               )) as oldest,
           job.failing, job.attempts,
           job.failures as retries_used,
           word.of_why as state,
           job.expiries_now as expiries,
           case when job.leased_at is not null then job."offset" end as batch_end,
           job.error as last_error,
           case job.state
               when 'running' then word.of_why
               when 'retry_pause'
                   then case
                       when (job.reprieve).deadline is null then word.of_why
                       else 'crash_loop'
                   end
           end as reason,
           case when job.state = 'running' then job.due_at end as leased_until,
           case when job.state = 'retry_pause' then job.due_at end as paused_until,
           queen.why_renews_v1(job.leased_at, job.renewed_at, job.due_at, p_now) as is_renewed,
           job.blob,
           job.expiries_now - job.late_ack_expiries as expiries_since_late_ack,
           case when job.leased_at is not null then job.worker_id collate "default" end as lease_id
    from (
        -- 1. Choose the page from all open rows, or from those up to p_upto.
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
            where p_upto is null
            union all
            (
                select log_jobs."offset", log_jobs.due_at, log_jobs.leased_at, log_jobs.ended_at
                from queen.log_jobs
                where log_jobs.group_id = p_group_id
                  and log_jobs.partition_id = p_partition_id
                  and log_jobs."offset" between coalesce(p_offset, 0) and p_upto
                  and (log_jobs.due_at < 'infinity') is true
                order by log_jobs."offset"
            )
        ) as candidate
        order by failing desc, candidate."offset"
        limit p_limit
    ) as page
    -- 2. Read each chosen row in full.
    cross join lateral (
        select job_row.*, page.failing, own.state,
               queen.job_error_v1(job_row) as error,
               queen.job_expiries_v1(job_row, p_now) as expiries_now
        from queen.job_row_v1(p_group_id, p_partition_id, page."offset") as job_row,
             queen.message_state_v1(page."offset", null, null, job_row, p_now) as own
    ) as job
    cross join lateral queen.state_words_v1(job.state) as word;
$$;
