-- job_redeliver_v2: leases the oldest due rows of a cursor.
--
-- Parameters: p_claims   in the order of service; p_room  rows at most for all claims; NULL = any
--                 number
--             p_rounds   how often it reads on behind rows that have to wait for a turn
-- Returns:    as log_pop_serve_v1. last_error is '' if there is none.
-- Algorithm:  a row that still carries a lease has expired, which counts for maxDeliveries only if
--             the lease held nothing else. So a row with an expiry shares no lease.
--             Each row brings a whole segment, which the worker unpacks again, so a batch also ends
--             at 4 MiB of those. A row whose message is gone is deleted, and takes no claim.
-- Raises:     QE001, see log_auto_ack_check_v1
-- Tables:     log_jobs (update, delete), count_changes (insert), log_segments (read), those of
--             job_attempt_add_v1, job_auto_ack_add_v1 and suspect_job_judge_v1
-- Locks:      log_jobs FOR UPDATE SKIP LOCKED, that of suspect_job_judge_v1; the caller holds the
--             cursor
create or replace function queen.job_redeliver_v2(
    p_queue queen.queues,
    p_cursor queen.log_consumers,
    p_group_id bigint,
    p_now timestamptz,
    p_claims int[],
    p_pops queen.pop_requests,
    p_room int default null,
    p_rounds int default 32
)
returns table (
    claim int,
    "offset" bigint,
    lease_seconds int,
    attempt int,
    base_offset bigint,
    take int,
    created_at timestamptz,
    blob bytea,
    last_error text
)
language plpgsql
set enable_sort = off
as $$
#variable_conflict use_column
declare
    c_partition_id constant uuid := p_cursor.partition_id;
    c_max_deliveries constant int := queen.delivery_limit_v1(p_queue, p_cursor.consumer_group);
    c_cleared constant bigint := case
        when p_queue.cleared_before is not null then queen.log_cleared_upto_v1(c_partition_id)
    end;
    c_bytes constant int := least(p_pops.most_bytes, 4 << 20);
    c_exhausted constant int := 0; -- as take: the row is leased only to become a dead letter
    v_want int := 0;
    v_turn int := 0; -- place in p_claims
    v_left int := 0; -- rows that this claim still takes
    v_bytes bigint; -- of its answer
    v_dealt int[]; -- by claim number
    v_row record;
    v_places tid[]; -- to lease, with their claims
    v_claims int[];
    v_gone tid[];
    v_verdict text;
    v_has_waiters boolean := false;
begin
    -- 1. Add up how many rows the claims take.
    foreach claim in array p_claims loop
        v_want := v_want + coalesce(p_pops.retry_widths[claim], 1);
    end loop;

    -- 2. Lock the oldest due rows, read their segments, and deal them to the claims.
    for v_row in
        select due.place, due."offset", due.attempts, due.expiries, due.suspect, due.expired,
               due.last_error, due.reprieve,
               coalesce(segment.base_offset, due."offset") as base_offset,
               coalesce(due.created_at, segment.created_at) as created_at,
               coalesce(due.blob, segment.blob) as blob,
               queen.log_answer_size_v1(
                   queen.log_segment_size_v1(coalesce(due.blob, segment.blob)), 1) as answer
        from (
            select job.ctid as place,
                   job."offset", job.attempts, job.last_error, job.created_at, job.blob,
                   job.reprieve,
                   case when job.leased_at is not null then job end as expired,
                   queen.job_expiries_v1(row(job.*), p_now) as expiries,
                   job.leased_at is not null or job.expiries > 0 as suspect
            from queen.log_jobs job
            where job.group_id = p_group_id
              and job.partition_id = c_partition_id
              and job.due_at >= p_cursor.jobs_floor
              and job.due_at < p_now
            order by job.due_at, job."offset"
            limit least(v_want, p_room)
            for update skip locked
        ) as due
        left join lateral (
            select stored.base_offset, stored.created_at, stored.blob
            from queen.log_segments stored
            where due.blob is null
              and stored.partition_id = c_partition_id
              and stored.base_offset <= due."offset"
            order by stored.base_offset desc
            limit 1
        ) as segment
            on (due."offset" <= c_cleared) is not true
    loop
        -- 2a. Skip a row whose message is gone, or that has used up its deliveries and must wait.
        -- Go on to the next claim if this one is full, or if the row must have a lease of its own.
        v_verdict := null;
        if v_row.answer is null then
            v_gone := v_gone || v_row.place;
            continue;
        elsif v_row.expiries >= c_max_deliveries
            and (v_row.expiries < (v_row.reprieve).expiries
                 and (v_row.reprieve).deadline is null) is not true
            and not p_pops.auto_ack[p_claims[v_turn + 1]]
        then
            select judged.verdict, judged.place
            into v_verdict, v_row.place
            from queen.suspect_job_judge_v1(
                p_queue, p_cursor.consumer_group, v_row.place, p_now) as judged;
            v_has_waiters := v_has_waiters or (v_verdict = 'wait') is true;
            continue when (v_verdict <> 'wait') is not true;
        end if;
        if v_left = 0 or v_row.suspect or v_bytes + v_row.answer > c_bytes then
            v_turn := v_turn + 1;
            claim := p_claims[v_turn];
            exit when claim is null;
            v_left := case
                when v_row.suspect then 1
                else coalesce(p_pops.retry_widths[claim], 1)
            end;
            v_bytes := 0;
            v_dealt[claim] := 0;
        end if;
        v_left := v_left - 1;
        v_bytes := v_bytes + v_row.answer;
        v_dealt[claim] := v_dealt[claim] + 1;
        -- 2b. Decide what becomes of the row. A negative take is the size of an answer that is too
        -- large, and leaves the row as it is.
        take := case
            when v_row.answer > p_pops.most_bytes then -v_row.answer
            when v_verdict = 'bury' then c_exhausted
            else 1
        end;
        if take >= 0 and (v_row.expired).leased_at is not null then
            perform queen.job_attempt_add_v1(p_queue, v_row.expired, 'expired');
        end if;
        if take >= 0 and not p_pops.auto_ack[claim] then
            v_places := v_places || v_row.place;
            v_claims := v_claims || claim;
        elsif take > 0 and queen.log_auto_ack_check_v1(v_row.blob) then
            insert into queen.count_changes (group_id, messages) values (p_group_id, 1);
            v_gone := v_gone || v_row.place;
        end if;
        -- 2c. Return it.
        "offset" := v_row."offset";
        lease_seconds := queen.lease_seconds_v1(
            p_queue, p_cursor.consumer_group, p_pops.lease_seconds[claim]);
        attempt := v_row.attempts + 1;
        base_offset := v_row.base_offset;
        created_at := v_row.created_at;
        blob := case when take >= 0 then v_row.blob end;
        last_error := coalesce(v_row.last_error, '');
        return next;
    end loop;

    -- 3. Delete the rows that autoAck has completed, or whose message is gone.
    if v_gone is not null then
        perform queen.job_auto_ack_add_v1(p_queue, row(job.*), p_now)
        from queen.log_jobs job
        where job.ctid = any (v_gone) and (job.blob is not null and job.attempts > 0) is true;
        delete from queen.log_jobs job where job.ctid = any (v_gone);
    end if;

    -- 4. Lease the other rows that were dealt.
    update queen.log_jobs job
    set due_at = p_now
            + make_interval(
                secs => queen.lease_seconds_v1(
                        p_queue, p_cursor.consumer_group, p_pops.lease_seconds[dealt.claim])),
        leased_at = p_now,
        worker_id = p_pops.workers[dealt.claim],
        attempts = job.attempts + 1,
        expiries = queen.job_expiries_v1(row(job.*), p_now),
        renews = null,
        alone = v_dealt[dealt.claim] = 1,
        progress = null,
        reprieve = case
            when (job.reprieve).deadline is null then job.reprieve -- else the limit has risen
        end
    from unnest(v_places, v_claims) as dealt (place, claim)
    where job.ctid = dealt.place;

    -- 5. Serve the claims that waiting rows have left empty. Ordered retries keep their order.
    if v_has_waiters and v_turn < cardinality(p_claims) and p_rounds > 0 then
        return query
        select *
        from queen.job_redeliver_v2(
            p_queue, p_cursor, p_group_id, p_now, p_claims[v_turn + 1 :], p_pops,
            p_room - coalesce(cardinality(v_places || v_gone), 0), p_rounds - 1)
        where queen.job_cursor_is_v1(c_partition_id, p_cursor.consumer_group);
    end if;
end
$$;
