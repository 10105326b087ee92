-- log_pop_serve_v1: claims named partitions: locks their cursor rows, reads the segments, writes the leases.
--
-- Parameters: p_claims, p_partition_ids, p_groups  the rows, aligned, in claim order; a row that is named
--                       twice is served once
--             p_budgets, p_lease_seconds (<= 0 = the group's), p_workers, p_auto_ack  by claim number
--             p_queues  by claim number: the partition must be this queue's, and the claim undelayed
--                       (claim_is_undelayed_v1); NULL = the caller has chosen and admitted the rows, and holds them
--             p_most_bytes  the largest answer that a claim may have; NULL = any
--             p_cut_bytes   a claim ends once it has so many bytes of messages; NULL = only the limit below
--             p_caps  aligned with the rows: messages at most (log_pop_admit_v1); NULL = the budget
--             p_chosen  by claim number, what the client left to the broker: 'batch', or only 'partitions'; NULL = nothing.
--                       A 'batch' is limited by the pace of its slowest partition (paced_batch_v1).
--                       'paced' is the same choice, after the caller has applied the group's pace.
-- Returns:    per segment served one row; rank orders the partitions of a claim; more: messages are left
--             behind the batch, or retries wait; last_error: NULL unless it is a retry. A row that another call holds or has leased, or with nothing pending, gives none.
--             A claim above p_most_bytes changes nothing, and gives one row without a blob. Its take is minus the
--             size of its answer (log_answer_size_v1).
-- Algorithm:  from committed + 1 on (over retention gaps), whole or part segments in offset order until
--             the claim's budget is spent, or 64 MiB of messages are reached (4 MiB when 64 claims come
--             together; the first segment always fits), partition after partition; claim_hold_v1
--             is asked again, for the cursor may have moved before it was locked. Then, in the same
--             statement: autoAck commits what is delivered, else the batch is leased.
--             A partition that maxDeliveries (lease_expiries_v1) or autopilot (lease_sizing_v1) isolates is served only
--             as the first of its claim, and uses up its budget. Autopilot shortens no batch that the client has
--             set. An exhausted message is leased with take = 0, for log_dlq_exhausted_v1, unless suspect_cursors_admit_v1 reprieves it.
--             A batch ends before a message that was set aside, and a later claim passes that (set_aside_pass_v1).
--             A due retry goes first (job_retries_serve_v2). A job cursor gives nothing here.
--             With p_queues, log_pop_limited_v1 admits the claims under a limit, and passes them back without it.
--             A cursor that changed after the statement began is skipped like a locked one, and
--             what was pushed in between is not in the batch, nor counted by `more`.
-- Raises:     QE001, see log_auto_ack_check_v1
-- Tables:     queues, log_partitions, log_segments (read), log_consumers (update), those of lease_partitions_put_v1
-- Locks, in order: log_consumers FOR UPDATE SKIP LOCKED, those of suspect_cursors_admit_v1 and log_pop_limited_v1: never waits.
create or replace function queen.log_pop_serve_v1(p_claims int[], p_partition_ids uuid[], p_groups text[],
                                                  p_budgets int[], p_lease_seconds int[], p_workers text[],
                                                  p_auto_ack boolean[], p_queues text[],
                                                  p_most_bytes int default null, p_cut_bytes int default null,
                                                  p_caps int[] default null, p_chosen text[] default null)
returns setof queen.served_segment
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    v_now constant timestamptz := clock_timestamp();
    -- Of one claim: clients cannot read an answer of any size. All claims come to the worker at once.
    c_bytes constant bigint := least(p_cut_bytes, (256 << 20) / greatest(cardinality(p_budgets), 4));
    c_most constant int := coalesce(p_most_bytes, 2147483647);
    v_retried int[] := '{}';    -- claims
    v_retry queen.served_segment;
    v_limited boolean;
    v_admitted uuid[] := p_partition_ids;
begin
    if (select true from unnest(p_partition_ids, p_groups) as u (id, name), queen.log_cursor_v1(u.id, u.name) as c
        where c.jobs_floor < v_now or (c.expiries).head is not null or c.set_aside is not null limit 1) then
        perform queen.set_aside_pass_v1(p_partition_ids, p_groups);
        for v_retry in
            select * from queen.job_retries_serve_v2(p_claims, p_partition_ids, p_groups, p_queues,
                                                     (null, null, p_lease_seconds, p_workers, p_auto_ack, null, p_most_bytes, null, null, null))
        loop
            return next v_retry;
            v_retried := v_retried || v_retry.claim;
        end loop;
        v_admitted := queen.suspect_cursors_admit_v1(p_claims, p_partition_ids, p_groups, p_budgets, p_auto_ack, v_now);
    end if;
    if v_retried @> p_claims then
        return;
    end if;
    if p_chosen is not null and cardinality(p_claims) > 1 then
        perform queen.lease_partitions_put_v1(p_claims, p_partition_ids, p_groups, p_workers, p_auto_ack, p_chosen);
    end if;
    return query
    with cursors as materialized (
        select u.claim, u.rank, q.name as queue, p.id, p.name, p.last_offset, u.consumer_group, c.jobs_floor < 'infinity' as retries,
               p_budgets[u.claim]::bigint as budget,
               least(p_budgets[u.claim], p_caps[u.rank], lower(c.set_aside) - h.wanted,
                     case when queen.retry_is_alone_v1(q, locked.cursor, h.wanted)
                               or c.single_offsets @> h.wanted then 1 end)::bigint as cap,
               least(p_budgets[u.claim],
                     case when p_chosen[u.claim] = 'batch'
                          then queen.paced_batch_v1(locked.cursor) end)::bigint as paced,
               p_workers[u.claim] as worker, p_auto_ack[u.claim] as auto_ack,
               queen.lease_seconds_v1(row(q.*), u.consumer_group, p_lease_seconds[u.claim]) as lease_seconds, hold.due_upto,
               h.wanted, h.base_offset as head,
               seen.place, queen.cursor_attempt_v1(locked.cursor, h.wanted) as attempt,
               case when coalesce(c.batch_end, (c.expiries).head) is not null and not p_auto_ack[u.claim]
                    then queen.lease_expiries_v1(c.expiries, (queen.options_in_force_v1(row(q.*), u.consumer_group)).max_deliveries,
                                                 h.wanted,
                                                 c.attempt_offset, c.batch_end,
                                                 case when (c.sizing).alone_upto is null then p_budgets[u.claim] else 1 end) end as expiries,
               case when p_chosen[u.claim] is not null
                    then queen.lease_sizing_v1(locked.cursor, v_now, u.claim, h.wanted,
                                               queen.lease_seconds_v1(row(q.*), u.consumer_group, p_lease_seconds[u.claim]),
                                               queen.batch_dies_whole_v1(row(q.*), u.consumer_group) and not p_auto_ack[u.claim]) end as sizing
        from (
            select t.*, row_number() over (partition by t.partition_id, t.consumer_group order by t.rank) as nth
            from unnest(p_claims, v_admitted, p_groups) with ordinality
                 as t (claim, partition_id, consumer_group, rank)
        ) as u
        cross join lateral queen.log_cursor_row_v1(u.partition_id, u.consumer_group) as seen
        cross join lateral (
            select x.ctid as place, x as cursor from queen.log_consumers x, queen.claim_hold_v1(x, v_now) as hold
            where x.ctid = seen.place and hold.reason is null
            limit 1
            for update of x skip locked) as locked
        cross join lateral (select (locked.cursor).*) as c
        cross join lateral queen.log_partition_v1(u.partition_id) as p
        join queen.queues q on q.id = p.queue_id and q.name = coalesce(p_queues[u.claim], q.name)
        cross join lateral ( -- offset 0: or each call sets up `wanted` once for every use
            select x.base_offset, x.created_at, greatest(c.committed + 1, x.base_offset) as wanted
            from queen.log_head_v1(p.id, greatest(c.committed + 1, p.log_start)) as x
            offset 0) as h
        cross join lateral queen.claim_hold_v1(locked.cursor, v_now, q, p.last_offset - greatest(c.committed, p.log_start - 1),
                                               h.created_at) as hold
        where u.nth = 1 and locked.place = seen.place and hold.reason is null and u.claim <> all (v_retried)
          and (lower(c.set_aside) <= h.wanted) is not true
          and (p.name <> queen.job_partition_name_v1() or not queen.job_cursor_is_v1(p.id, u.consumer_group))
          and (p_queues is null
               or exists (select 1 from queen.consumer_groups_metadata m
                          where m.queue_id = q.id and m.consumer_group = u.consumer_group and queen.claim_is_plain_v1(row(q.*), m)))
    ), offered as (
        select k.*, s.base_offset, s.created_at, s.blob, s.size, greatest(s.base_offset, k.wanted) as low,
               i.alone, s.end_offset >= least(k.wanted + i.cap - 1, k.last_offset) as last,
               least(s.end_offset + 1, k.wanted + i.cap) - greatest(s.base_offset, k.wanted) as frames
        from cursors k
        cross join lateral (
            select coalesce((k.expiries).single_upto, (k.sizing).alone_upto, (k.sizing).batch_limit) is not null as alone,
                   case when (k.expiries).single_upto is not null then 1
                        when coalesce(p_chosen[k.claim], 'partitions') = 'partitions' then k.cap
                        when (k.sizing).alone_upto is not null then 1
                        else least(k.cap, k.paced, (k.sizing).batch_limit) end as cap
            offset 0) as i
        cross join lateral ( -- limit: a range of the index, not a join that reads the whole partition
            select x.base_offset, x.end_offset, x.created_at, x.blob, queen.log_segment_size_v1(x.blob) as size
            from queen.log_segments x
            where x.partition_id = k.id and x.base_offset >= k.head and x.base_offset < k.wanted + i.cap
            order by x.base_offset
            limit i.cap) as s
        where s.created_at <= k.due_upto
    ), counted as (
        select o.*, coalesce(sum(case when o.alone and o.last then o.budget else o.frames end) over w, 0)::bigint as before,
               coalesce(sum(o.size) over w, 0) as bytes,
               least(o.paced, min(o.paced) over w) as slowest
        from offered o
        window w as (partition by o.claim order by o.rank, o.base_offset rows between unbounded preceding and 1 preceding)
    ), served as materialized (
        select c.*, t.take, max(c.low + t.take - 1) over (partition by c.claim, c.rank) as batch_end,
               sum(queen.log_answer_size_v1(c.size, t.take)) over (partition by c.claim) as answer
        from counted c
        cross join lateral (select least(c.frames, c.slowest - c.before) as take) as t
        where c.before < c.slowest and c.bytes < c_bytes and (not c.alone or c.before <= c.low - c.wanted)
    ), claimed as (
        update queen.log_consumers c
        set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at, committed,
             batch_retry_count, attempt_offset, attempt_count, total_consumed, lease_conflated, sizing, expiries_since_late_ack)
            = (select * from queen.cursor_leased_v1(row(c.*), v_now, b.worker, b.lease_seconds, b.wanted, b.batch_end, false,
                                                    case when b.auto_ack then b.messages end, b.sizing)),
            last_change = nextval('queen.log_cursor_changes'),
            completed = c.completed + case when b.auto_ack then b.messages else 0 end,
            expiries = b.expiries,
            generation = queen.generation_after_v1(c.generation, c.total_consumed, b.messages)
        from (select s.place, s.auto_ack, s.worker, s.lease_seconds, s.wanted, s.batch_end,
                     s.expiries, s.sizing, sum(s.take)::bigint as messages
              from served s
              where s.answer <= c_most
              group by s.place, s.auto_ack, s.worker, s.lease_seconds, s.wanted, s.batch_end,
                       s.expiries, s.sizing) as b
        where c.ctid = b.place
    )
    select s.claim, s.rank, s.queue, s.id, s.name, s.batch_end, s.lease_seconds,
           case when s.auto_ack then 1 else s.attempt + coalesce(cardinality(queen.lease_spans_v1(s.expiries, s.wanted)), 0) end,
           s.base_offset, (s.low - s.base_offset)::int,
           case when s.answer > c_most then -s.answer when (s.expiries).exhausted then 0 else s.take end::int,
           s.created_at, case when s.answer <= c_most then s.blob end, (s.last_offset > s.batch_end or s.retries) is true, null::text
    from served s
    where case when s.answer > c_most then s.before = 0
               when s.auto_ack then queen.log_auto_ack_check_v1(s.blob) else true end;
    if p_queues is null or found and cardinality(p_queues) = 1 then -- a claim that was served has no limit
        return;
    end if;
    -- Asking for each group is dearer, so it follows only if one has options.
    v_limited := (select q.group_overrides is null from unnest(p_queues) as u (name) join queen.queues q on q.name = u.name
                  where queen.claim_is_restricted_v1(row(q.*), null) or q.group_overrides ?| p_groups limit 1);
    if not v_limited then
        v_limited := (select true from unnest(p_claims, p_groups) as u (claim, name) join queen.queues q on q.name = p_queues[u.claim]
                      where queen.claim_is_restricted_v1(row(q.*), u.name) limit 1);
    end if;
    if v_limited then
        return query
        select * from queen.log_pop_limited_v1(p_claims, p_partition_ids, p_groups, p_queues,
                                               (p_budgets, null, p_lease_seconds, p_workers, p_auto_ack, null, p_most_bytes, p_cut_bytes, p_chosen, null));
    end if;
end
$$;
