-- job_redeliver_v2: leases the oldest due rows of a cursor.
--
-- Parameters: p_claims   in the order of service; p_room  rows at most for all claims; NULL = any
--                 number
-- Returns:    as log_pop_serve_v1. last_error is '' if there is none.
-- Algorithm:  a row that still carries a lease has expired, which counts for maxDeliveries only if
--             the lease held nothing else.
--             So a row with an expiry shares no lease. Each row brings a whole segment, which the
--             worker unpacks again, so a batch also ends at 4 MiB of those. A row whose message is
--             gone is deleted, and takes no claim.
-- Raises:     QE001, see log_auto_ack_check_v1
-- Tables:     log_jobs (update, delete), log_segments (read), those of job_attempt_add_v1
-- Locks:      log_jobs FOR UPDATE SKIP LOCKED; the caller holds the cursor
create or replace function queen.job_redeliver_v2(
    p_queue queen.queues,
    p_cursor queen.log_consumers,
    p_group_id bigint,
    p_now timestamptz,
    p_claims int[],
    p_pops queen.pop_requests,
    p_room int default null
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
    c_id constant uuid := p_cursor.partition_id;
    c_max constant int := nullif(
        coalesce(p_queue.max_deliveries, queen.host_default_v1('max_deliveries')::int), 0);
    c_cleared constant bigint := case
        when p_queue.cleared_before is not null then queen.log_cleared_upto_v1(c_id)
    end;
    c_bytes constant int := least(p_pops.most_bytes, 4 << 20);
    v_want int := 0;
    v_turn int := 0; -- place in p_claims
    v_left int := 0; -- rows that this claim still takes
    v_bytes bigint; -- of its answer
    v_dealt int[]; -- by claim number
    v_row record;
    v_places tid[]; -- to lease, with their claims
    v_claims int[];
    v_gone tid[];
begin
    foreach claim in array p_claims loop
        v_want := v_want + coalesce(p_pops.retry_widths[claim], 1);
    end loop;
    for v_row in
        select d.place, d."offset", d.attempts, d.expiries, d.suspect, d.expired, d.last_error,
               coalesce(s.base_offset, d."offset") as base_offset,
               coalesce(d.created_at, s.created_at) as created_at,
               coalesce(d.blob, s.blob) as blob,
               queen.log_answer_size_v1(
                   queen.log_segment_size_v1(coalesce(d.blob, s.blob)), 1) as answer
        from (
            select x.ctid as place,
                   x."offset", x.attempts, x.last_error, x.created_at, x.blob,
                   case when x.leased_at is not null then x end as expired,
                   queen.job_expiries_v1(row(x.*), p_now) as expiries,
                   x.leased_at is not null or x.expiries > 0 as suspect
            from queen.log_jobs x
            where x.group_id = p_group_id
              and x.partition_id = c_id
              and x.due_at >= p_cursor.jobs_floor
              and x.due_at < p_now
            order by x.due_at, x."offset"
            limit least(v_want, p_room)
            for update skip locked
        ) as d
        left join lateral (
            select x.base_offset, x.created_at, x.blob
            from queen.log_segments x
            where d.blob is null and x.partition_id = c_id and x.base_offset <= d."offset"
            order by x.base_offset desc
            limit 1
        ) as s
            on (d."offset" <= c_cleared) is not true
    loop
        if v_row.answer is null then
            v_gone := v_gone || v_row.place;
            continue;
        elsif v_left = 0 or v_row.suspect or v_bytes + v_row.answer > c_bytes then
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
        take := case
            when v_row.answer > p_pops.most_bytes then -v_row.answer
            when v_row.expiries >= c_max and not p_pops.auto_ack[claim] then 0
            else 1
        end;
        if take >= 0 and (v_row.expired).leased_at is not null then
            perform queen.job_attempt_add_v1(p_queue, v_row.expired, 'expired');
        end if;
        if take >= 0 and not p_pops.auto_ack[claim] then
            v_places := v_places || v_row.place;
            v_claims := v_claims || claim;
        elsif take > 0 and queen.log_auto_ack_check_v1(v_row.blob) then
            v_gone := v_gone || v_row.place;
        end if;
        "offset" := v_row."offset";
        lease_seconds := queen.lease_seconds_v1(p_queue, p_pops.lease_seconds[claim]);
        attempt := v_row.attempts + 1;
        base_offset := v_row.base_offset;
        created_at := v_row.created_at;
        blob := case when take >= 0 then v_row.blob end;
        last_error := coalesce(v_row.last_error, '');
        return next;
    end loop;

    if v_gone is not null then
        delete from queen.log_jobs j where j.ctid = any (v_gone);
    end if;
    update queen.log_jobs j
    set due_at = p_now
            + make_interval(secs => queen.lease_seconds_v1(p_queue, p_pops.lease_seconds[u.claim])),
        leased_at = p_now,
        worker_id = p_pops.workers[u.claim],
        attempts = j.attempts + 1,
        expiries = queen.job_expiries_v1(row(j.*), p_now),
        renews = null,
        alone = v_dealt[u.claim] = 1,
        progress = null
    from unnest(v_places, v_claims) as u (place, claim)
    where j.ctid = u.place;
end
$$;
