-- log_push_lease_v1: stores segments like log_allocate_v1, and leases them to the consumers' calls
-- that wait for them.
--
-- Parameters: p_segments, p_blobs, p_request_id, p_tell, p_limited  as of log_allocate_v1
--             p_most_bytes     as of log_pop_multi_v1
--             The others have an element for each call:
--             p_groups         NULL = there is no such call
--             p_budgets, p_workers, p_chosen  as of log_pop_serve_v1
--             p_lease_seconds  <= 0 = the queue's
--             p_jobs           how many jobs it takes
--             p_awaited        the segment that it waits for. Only a segment of jobs may have
--                              several calls, all of one group. If the array is NULL, call n waits
--                              for segment n, and gets at most one job.
--             p_spare          how many further polls wait, and can take the rows that are due
-- Returns:    the rows of log_allocate_v1. The row of a leased segment also has the call, and the
--             columns of log_pop_serve_v1 for a batch, or of log_pop_multi_v1 for a job.
--             Jobs that job_deal_v2 hands out have rows of their own, without an ordinal.
-- Algorithm:  it leases what a claim right after the commit would lease, if the cursor is free, and
--             the claim is undelayed and has room. A batch must begin with the segment. The next
--             claim gets anything else, including due rows and a batch that autopilot may isolate.
--             It reads log_jobs in a later statement than the one that locks the cursor, or the
--             floor could pass a nacked job.
--             Most of the time goes to starting plans, and several small statements start sooner
--             than one with a locked join or a CTE.
-- Tables:     log_consumers (update), log_jobs (insert), log_groups, log_partitions (read), and
--             those of log_allocate_v1, log_undelayed_claim_v1, group_charge_v1 and
--             job_deal_pushed_v1
-- Locks, in order: those of log_allocate_v1, with a timeout (55P03), because the consumers may have
--             other things to get. Then, without waiting, log_consumers FOR UPDATE and those of
--             group_admit_v1.
create or replace function queen.log_push_lease_v1(
    p_segments queen.segments,
    p_blobs bytea[],
    p_request_id uuid,
    p_groups text[],
    p_budgets int[],
    p_lease_seconds int[],
    p_workers text[],
    p_chosen text[] default null,
    p_jobs int[] default null,
    p_tell int default 0,
    p_limited boolean default false,
    p_awaited int[] default null,
    p_spare int[] default null,
    p_most_bytes int default null
)
returns table (
    ordinal int,
    base_offset bigint,
    created_at timestamptz,
    queue text,
    partition_id uuid,
    partition text,
    batch_end bigint,
    lease_seconds int,
    attempt int,
    start_idx int,
    take int,
    blob bytea,
    more boolean,
    retry_after_ms int,
    told bytea,
    call int
)
language plpgsql
set lock_timeout = '100ms'
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
set enable_sort = off
as $$
#variable_conflict use_column
declare
    v_now timestamptz;
    s record; -- a stored segment
    k record; -- its cursor
    q record; -- its queue
    g record; -- the group of a job
    v_sizing queen.lease_sizing;
    v_admitted record;
    v_free boolean;
begin
    -- 1. Store the segments.
    for s in
        select a.ordinal as i, a.base_offset, a.created_at, a.told,
               p_segments.partition_ids[a.ordinal] as id, p_segments.counts[a.ordinal] as count,
               queen.job_partition_is_v1(p_segments.partition_ids[a.ordinal]) as jobs,
               case
                   when p_awaited is null then a.ordinal
                   else array_position(p_awaited, a.ordinal)
               end as call
        from queen.log_allocate_v1(p_segments, p_blobs, p_request_id, p_tell, p_limited) as a
    loop
        -- 2. Lock the cursor if it is free, and check that its group may claim.
        v_now := clock_timestamp();
        select x.ctid as place, x as cursor, x.committed, x.jobs_floor
        into k
        from queen.log_consumers x, queen.claim_hold_v1(x, v_now) as hold
        where x.ctid = (select r.place from queen.log_cursor_row_v1(s.id, p_groups[s.call]) as r)
          and (s.jobs and p_awaited is not null or x.committed = s.base_offset - 1)
          and x.batch_end is null
          and hold.reason is null
        for update of x skip locked;
        if found then
            select p.queue_id as id, p.name as partition, u.*,
                   least(s.count, p_budgets[s.call]) as take
            into q
            from (
                select x.queue_id, x.name
                from queen.log_partitions x
                where x.id = s.id
                order by x.generation desc
                limit 1
            ) as p,
                 queen.log_undelayed_claim_v1(
                     p.queue_id, null, p_groups[s.call], p_lease_seconds[s.call]) as u;
            if q.limited then
                select x as queue, a.usage, a.messages
                into v_admitted
                from queen.queues x, queen.group_admit_v1(x, p_groups[s.call]) as a
                where x.id = q.id and (a.places = 0) is not true;
                q.take := least(q.take, v_admitted.messages);
            end if;
        end if;
        v_free := found;

        if v_free and not s.jobs then
            -- 3a. Lease a batch.
            v_sizing := case
                when p_chosen[s.call] is not null
                    then queen.lease_sizing_v1(
                        k.cursor, v_now, s.i, s.base_offset, q.lease_seconds, q.dies_whole)
            end;
            if p_chosen[s.call] = 'batch' and q.take > 1 then
                q.take := least(q.take, queen.paced_batch_v1(k.cursor));
            end if;
            return query
            update queen.log_consumers c
            set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from,
                 released_at, committed, batch_retry_count, attempt_offset, attempt_count,
                 total_consumed, lease_conflated, sizing, expiries_since_late_ack) = (
                    select *
                    from queen.cursor_leased_v1(
                        row(c.*), v_now, p_workers[s.call], q.lease_seconds, s.base_offset,
                        s.base_offset + q.take - 1, false, null, v_sizing)),
                last_change = nextval('queen.log_cursor_changes'),
                generation = queen.generation_after_v1(c.generation, c.total_consumed)
            where c.ctid = k.place
              and c.jobs_floor is null
              and (q.take = 1 or not queen.lease_sizing_isolates_v1(v_sizing))
            returning s.i, s.base_offset, s.created_at, q.name, s.id, q.partition, c.batch_end,
                      q.lease_seconds, c.attempt_count, 0, q.take, p_blobs[s.i], q.take < s.count,
                      null::int, s.told, s.call;
            if found and q.limited then
                perform queen.group_charge_v1(
                    v_admitted.queue, v_admitted.usage, array[s.id], q.take);
            end if;
            continue when found;
        elsif v_free
            and k.committed = s.base_offset - 1
            and (s.count = 1 and p_jobs[s.call] > 0 or p_awaited is null and p_jobs[s.call] = 1)
        then
            -- 3b. Lease the first job, unless a row is due.
            select x.id, w.ms, nextval('queen.log_cursor_changes') as change
            into g
            from queen.log_groups x, queen.job_wait_ms_v1(x.id, s.id, k.jobs_floor, v_now, 0) as w
            where x.queue_id = q.id
              and x.consumer_group = p_groups[s.call]
              and not queen.job_group_is_ordered_v1(x.consumer_group, x.keeps_state);
            if g.ms > 0 then
                update queen.log_consumers c
                set committed = s.base_offset,
                    total_consumed = c.total_consumed + 1,
                    released_at = v_now,
                    jobs_floor = v_now,
                    passed_over = null,
                    job_leases = case
                        when p_chosen[s.call] is null then c.job_leases
                        else queen.job_leases_add_v1(k.cursor, g.id, v_now)
                    end,
                    last_change = g.change,
                    generation = queen.cursor_generation_v1(row(c.*), g.change)
                where c.ctid = k.place;
                return query
                insert into queen.log_jobs (
                    group_id, partition_id, "offset", due_at, leased_at, attempts, worker_id, hash,
                    created_at)
                values (
                    g.id, s.id, s.base_offset,
                    queen.job_lease_end_at_v1(v_now, q.lease_seconds, p_chosen[s.call] is not null),
                    v_now, 1, p_workers[s.call], substr(p_segments.hashes[s.i], 1, 16),
                    s.created_at)
                returning s.i, s.base_offset, s.created_at, q.name,
                          queen.job_id_v1(s.id, s.base_offset), 'Default'::text, s.base_offset,
                          q.lease_seconds, 1, 0, 1, p_blobs[s.i], s.count > 1,
                          case when s.count > 1 then 0 else g.ms end, s.told, s.call;
                if q.limited then
                    perform queen.group_charge_v1(
                        v_admitted.queue, v_admitted.usage,
                        array[queen.job_id_v1(s.id, s.base_offset)], 1);
                end if;
                continue;
            end if;
        end if;

        -- 3c. Otherwise answer only that it is stored, and deal any jobs to their calls.
        ordinal := s.i;
        base_offset := s.base_offset;
        created_at := s.created_at;
        told := s.told;
        return next;
        if v_free and s.jobs and p_awaited is not null then
            return query
            select null::int, d.base_offset, d.created_at, q.name,
                   queen.job_id_v1(s.id, d."offset"), 'Default', d."offset" + d.take - 1,
                   d.lease_seconds, 1, (d."offset" - d.base_offset)::int, d.take, d.blob,
                   d.wait_ms = 0, d.wait_ms, null::bytea, d.claim
            from queen.job_deal_pushed_v1(
                k.cursor, array_positions(p_awaited, s.i), p_spare[s.call],
                (p_jobs, null, p_lease_seconds, p_workers, null, null, p_most_bytes, null, p_chosen,
                 null)) as d;
        end if;
    end loop;
end
$$;
