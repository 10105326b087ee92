-- job_deal_v2: hands out the next jobs of a job cursor in push order, and writes the cursor.
--
-- Parameters: p_cursor   with the released_at, passed_over and job_leases that are to be stored
--             p_from     the first offset that is neither handed out nor gone; p_due_upto  as of
--                 claim_hold_v1
--             p_claims   in the order of service
--             p_sized    by claim number: the broker has chosen its budget, so acks renew the lease
--             p_room     jobs at most for all claims; NULL = any number
--             p_pops     with every budget chosen. A claim is declined only if its first segment is
--                 too large.
-- Returns:    a row for each run of consecutive jobs in a segment, as log_pop_serve_v1
-- Algorithm:  the cursor passes the jobs as with autoAck, and each gets a leased row. It also
--             passes a job that has a row already, which is cancelled or replayed.
-- Raises:     QE001, see log_auto_ack_check_v1
-- Tables:     log_jobs (insert), log_consumers (update), log_segments, log_txns (read)
-- Locks:      the caller holds the cursor
create or replace function queen.job_deal_v2(
    p_queue queen.queues,
    p_cursor queen.log_consumers,
    p_group_id bigint,
    p_now timestamptz,
    p_from bigint,
    p_due_upto timestamptz,
    p_claims int[],
    p_pops queen.pop_requests,
    p_sized boolean[],
    p_room int
)
returns table (
    claim int,
    "offset" bigint,
    lease_seconds int,
    base_offset bigint,
    take int,
    created_at timestamptz,
    blob bytea
)
language plpgsql
set enable_sort = off
as $$
#variable_conflict use_column
declare
    c_id constant uuid := p_cursor.partition_id;
    c_bytes constant bigint := least(
        p_pops.most_bytes, p_pops.cut_bytes,
        (256 << 20) / greatest(cardinality(p_pops.budgets), 4));
    c_change constant bigint := nextval('queen.log_cursor_changes');
    v_next bigint := p_from;
    v_want int := 0; -- jobs that the claims still take
    v_turn int := 1; -- place in p_claims
    v_bytes bigint := 0; -- of that claim's answer
    v_dealt int[] := array_fill(0, array[cardinality(p_pops.budgets)]); -- by claim number
    v_total int := 0;
    v_segment record;
    v_held bigint; -- the next offset that has a row
    v_size int;
    v_run_claims int[];
    v_run_bases bigint[];
    v_run_offsets bigint[];
    v_run_takes int[];
    v_run_times timestamptz[];
begin
    foreach claim in array p_claims loop
        v_want := v_want + p_pops.budgets[claim];
    end loop;
    v_want := least(v_want, p_room);

    <<dealing>>
    while v_want > 0 loop
        v_held := null;
        for v_segment in
            select s.base_offset, s.end_offset, s.created_at, s.blob,
                   queen.log_segment_size_v1(s.blob) as size,
                   (
                       select j."offset"
                       from queen.log_jobs j
                       where j.group_id = p_group_id
                         and j.partition_id = c_id
                         and j."offset" between w.low and w.high
                       order by j."offset"
                       limit 1
                   ) as held,
                   w.high
            from (select v_next as low, v_next + v_want - 1 as high) as w, queen.log_segments s
            where s.partition_id = c_id
              and s.base_offset <= w.high
              and s.end_offset >= w.low
              and s.created_at <= p_due_upto
              and s.base_offset >= coalesce(
                  (
                      select h.base_offset
                      from queen.log_segments h
                      where h.partition_id = c_id and h.base_offset <= w.low
                      order by h.base_offset desc
                      limit 1
                  ),
                  w.low)
            order by s.base_offset
        loop
            v_held := v_segment.held;
            v_next := greatest(v_next, v_segment.base_offset);
            while v_next <= least(v_segment.end_offset, v_segment.high, v_held - 1) loop
                claim := p_claims[v_turn];
                exit dealing when claim is null;
                take :=
                    least(
                        v_segment.end_offset + 1, v_segment.high + 1, v_held,
                        v_next + p_pops.budgets[claim] - v_dealt[claim]) - v_next;
                v_size := queen.log_answer_size_v1(v_segment.size, take);
                if v_bytes > 0 and v_bytes + v_size > c_bytes then
                    v_turn := v_turn + 1;
                    v_bytes := 0;
                    continue;
                end if;
                "offset" := v_next;
                lease_seconds := queen.lease_seconds_v1(p_queue, p_pops.lease_seconds[claim]);
                base_offset := v_segment.base_offset;
                created_at := v_segment.created_at;
                if v_size > p_pops.most_bytes then
                    take := -v_size;
                    blob := null;
                else
                    blob := v_segment.blob;
                    if not p_pops.auto_ack[claim] or not queen.log_auto_ack_check_v1(blob) then
                        v_run_claims := v_run_claims || claim;
                        v_run_bases := v_run_bases || base_offset;
                        v_run_offsets := v_run_offsets || v_next;
                        v_run_takes := v_run_takes || take;
                        v_run_times := v_run_times || created_at;
                    end if;
                    if p_sized[claim] and v_dealt[claim] = 0 then
                        p_cursor.job_leases :=
                            p_cursor.job_leases || row(p_now, v_next, take, false)::queen.job_lease;
                    elsif p_sized[claim] then
                        p_cursor.job_leases[cardinality(p_cursor.job_leases)].jobs :=
                            v_dealt[claim] + take;
                    end if;
                    v_dealt[claim] := v_dealt[claim] + take;
                    v_next := v_next + take;
                    v_want := v_want - take;
                    v_total := v_total + take;
                    v_bytes := v_bytes + v_size;
                end if;
                return next;
                if take < 0 or v_dealt[claim] = p_pops.budgets[claim] then
                    v_turn := v_turn + 1;
                    v_bytes := 0;
                end if;
            end loop;
            exit when v_next >= v_held;
        end loop;
        exit when (v_next >= v_held) is not true;
        v_next := greatest(v_next, queen.job_rows_end_v1(p_group_id, c_id, v_held));
    end loop;

    with leased as (
        insert into queen.log_jobs (
            group_id, partition_id, "offset", due_at, leased_at, attempts, renews, alone, worker_id,
            hash, created_at)
        select p_group_id, c_id, r.first + n, l.due_at, p_now, 1, l.renews,
               v_dealt[r.claim] = 1,
               l.worker, substr(l.hashes, 16 * n + 1, 16), r.created_at
        from unnest(v_run_claims, v_run_bases, v_run_offsets, v_run_takes, v_run_times) as r (
            claim, base, first, take, created_at)
        cross join lateral (
            select queen.job_lease_end_at_v1(p_now, s.seconds, p_sized[r.claim]) as due_at,
                   case when p_sized[r.claim] and v_dealt[r.claim] > 1 then s.seconds end as renews,
                   p_pops.workers[r.claim] as worker,
                   (
                       select substr(t.hashes, 16 * (r.first - r.base)::int + 1, 16 * r.take)
                       from queen.log_txns t
                       where t.partition_id = c_id and t.base_offset = r.base
                   ) as hashes
            from (
                select queen.lease_seconds_v1(p_queue, p_pops.lease_seconds[r.claim]) as seconds
            ) as s
            offset 0
        ) as l
        cross join lateral generate_series(0, r.take - 1) as n
    )
    update queen.log_consumers c
    set committed = v_next - 1,
        total_consumed = c.total_consumed + v_total,
        released_at = case when v_total > 0 then p_now else p_cursor.released_at end,
        passed_over = p_cursor.passed_over,
        job_leases = queen.job_leases_kept_v1(p_cursor.job_leases),
        jobs_floor = coalesce(
            (
                select j.due_at
                from queen.jobs_open_v1(p_group_id, c_id, p_cursor.jobs_floor, p_now) as j
                limit 1
            ),
            p_now),
        last_change = c_change,
        generation = queen.cursor_generation_v1(row(c.*), c_change)
    where c.partition_id = c_id
      and c.consumer_group = p_cursor.consumer_group
      and c.generation = p_cursor.generation;
end
$$;
