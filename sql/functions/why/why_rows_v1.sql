-- why_rows_v1: the open rows of a cursor, each described as why_cursors_v2 describes a cursor with
-- one message.
--
-- Parameters: p_offset  only this one; NULL = all
--             p_limit   most rows: those with a nack or an expired lease first, then the oldest
-- Returns:    reason  leased or retry_pause; NULL = it is ready. blob  its own segment, if it has
--             one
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
    blob bytea,
    expiries_since_late_ack int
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
    if p_offset is null
        and exists (
            select
            from queen.jobs_open_v1(p_group_id, p_partition_id, p_floor)
            offset c_many
        )
    then
        select j."offset"
        into v_upto
        from (
            select x."offset", x.due_at, x.ended_at
            from queen.log_jobs x
            where x.group_id = p_group_id and x.partition_id = p_partition_id
            order by x."offset"
            limit c_many
        ) as j
        where j.due_at < 'infinity' and j.ended_at is not null and p_limit is not null
        offset greatest(p_limit - 1, 0)
        limit 1;
    end if;
    return query
    select r."offset",
           coalesce(
               r.copied_at,
               (select h.created_at from queen.log_head_v1(p_partition_id, r."offset") as h)),
           r.failing, r.attempts, r.failures,
           r.state = 'ready' and r.leased_at is not null,
           r.expiries_now,
           case when r.leased_at is not null then r."offset" end,
           r.error,
           case r.state when 'running' then 'leased' when 'retrying' then 'retry_pause' end,
           case when r.state = 'running' then r.due_at end,
           case when r.state = 'retrying' then r.due_at end,
           r.blob, r.expiries_now - r.late_ack_expiries
    from (
        select j."offset",
               j.ended_at is not null
               or j.leased_at is not null
               and (j.due_at < p_now
                    or (
                        select x.attempts > 1
                        from queen.job_row_v1(p_group_id, p_partition_id, j."offset") as x
                    )) as failing
        from (
            select o."offset", o.due_at, o.leased_at, o.ended_at
            from queen.jobs_open_v1(p_group_id, p_partition_id, p_floor) as o
            where v_upto is null
            union all
            (
                select o."offset", o.due_at, o.leased_at, o.ended_at
                from queen.log_jobs o
                where o.group_id = p_group_id
                  and o.partition_id = p_partition_id
                  and o."offset" between coalesce(p_offset, 0) and v_upto
                  and (o.due_at < 'infinity') is true
                order by o."offset"
            )
        ) as j
        order by failing desc, j."offset"
        limit p_limit
    ) as k
    cross join lateral (
        select j.*, k.failing,
               queen.job_state_v1(j, p_now) as state,
               queen.job_error_v1(j) as error,
               queen.job_expiries_v1(j, p_now) as expiries_now
        from queen.job_row_v1(p_group_id, p_partition_id, k."offset") as j
    ) as r;
end
$$;
