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
    c_partition_id constant uuid := p_cursor.partition_id;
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
    v_auto_acked int := 0;
    v_segment record;
    v_held bigint; -- the next offset that has a row
    v_size int;
    v_run_claims int[];
    v_run_bases bigint[];
    v_run_offsets bigint[];
    v_run_takes int[];
    v_run_times timestamptz[];
begin
    -- 1. Add up how many jobs the claims take.
    foreach claim in array p_claims loop
        v_want := v_want + p_pops.budgets[claim];
    end loop;
    v_want := least(v_want, p_room);

    -- 2. Deal the jobs.
    <<dealing>>
    while v_want > 0 loop
        v_held := null;
        -- 2a. Read the segments of the wanted offsets, and the first such offset that has a row.
        for v_segment in
            select segment.base_offset, segment.end_offset, segment.created_at, segment.blob,
                   queen.log_segment_size_v1(segment.blob) as size,
                   (
                       select job."offset"
                       from queen.log_jobs job
                       where job.group_id = p_group_id
                         and job.partition_id = c_partition_id
                         and job."offset" between wanted.low and wanted.high
                       order by job."offset"
                       limit 1
                   ) as held,
                   wanted.high
            from (select v_next as low, v_next + v_want - 1 as high) as wanted,
                 queen.log_segments segment
            where segment.partition_id = c_partition_id
              and segment.base_offset <= wanted.high
              and segment.end_offset >= wanted.low
              and segment.created_at <= p_due_upto
              and segment.base_offset >= coalesce(
                  (
                      select head.base_offset
                      from queen.log_segments head
                      where head.partition_id = c_partition_id and head.base_offset <= wanted.low
                      order by head.base_offset desc
                      limit 1
                  ),
                  wanted.low)
            order by segment.base_offset
        loop
            v_held := v_segment.held;
            v_next := greatest(v_next, v_segment.base_offset);
            -- 2b. Cut the segment into runs, up to that offset. A claim ends when its budget or its
            -- bytes are used up.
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
                lease_seconds := queen.lease_seconds_v1(
                    p_queue, p_cursor.consumer_group, p_pops.lease_seconds[claim]);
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
                    else
                        v_auto_acked := v_auto_acked + take;
                    end if;
                    if p_sized[claim] and v_dealt[claim] = 0 then
                        -- the lease's leased_at, head, jobs and done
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
        -- 2c. Pass the jobs that have a row.
        v_next := greatest(v_next, queen.job_rows_end_v1(p_group_id, c_partition_id, v_held));
    end loop;

    -- 3. Insert a leased row for each job without autoAck, and move the cursor past all dealt jobs.
    with leased as (
        insert into queen.log_jobs (
            group_id, partition_id, "offset", due_at, leased_at, attempts, renews, alone, worker_id,
            hash, created_at)
        select p_group_id, c_partition_id, run.first + in_run, lease.due_at, p_now, 1, lease.renews,
               v_dealt[run.claim] = 1,
               lease.worker,
               substr(lease.hashes, 16 * in_run + 1, 16),
               run.created_at
        from unnest(v_run_claims, v_run_bases, v_run_offsets, v_run_takes, v_run_times) as run (
            claim, base, first, take, created_at)
        cross join lateral (
            select queen.job_lease_end_at_v1(p_now, duration.seconds, p_sized[run.claim]) as due_at,
                   case
                       when p_sized[run.claim] and v_dealt[run.claim] > 1 then duration.seconds
                   end as renews,
                   p_pops.workers[run.claim] as worker,
                   (
                       select substr(
                           txns.hashes, 16 * (run.first - run.base)::int + 1, 16 * run.take)
                       from queen.log_txns txns
                       where txns.partition_id = c_partition_id and txns.base_offset = run.base
                   ) as hashes
            from (
                select queen.lease_seconds_v1(
                    p_queue, p_cursor.consumer_group, p_pops.lease_seconds[run.claim]) as seconds
            ) as duration
            offset 0
        ) as lease
        cross join lateral generate_series(0, run.take - 1) as in_run
    )
    update queen.log_consumers consumer
    set committed = v_next - 1,
        total_consumed = consumer.total_consumed + v_total,
        completed = consumer.completed + v_auto_acked,
        released_at = case when v_total > 0 then p_now else p_cursor.released_at end,
        passed_over = p_cursor.passed_over,
        job_leases = queen.job_leases_kept_v1(p_cursor.job_leases),
        jobs_floor = coalesce(
            (
                select job.due_at
                from queen.jobs_open_v1(
                    p_group_id, c_partition_id, p_cursor.jobs_floor, p_now) as job
                limit 1
            ),
            p_now),
        last_change = c_change,
        generation = queen.cursor_generation_v1(row(consumer.*), c_change)
    where consumer.partition_id = c_partition_id
      and consumer.consumer_group = p_cursor.consumer_group
      and consumer.generation = p_cursor.generation;
end
$$;
