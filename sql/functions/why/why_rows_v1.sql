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
    select *
    from queen.why_rows_page_v1(
        p_group_id, p_partition_id, p_floor, p_now, p_offset, v_upto, p_limit);
end
$$;
