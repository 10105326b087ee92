-- log_timers_fire_v2: stores the messages of timers that are due and deletes the timers, in one
-- transaction: every timer delivers once, whoever fires and whenever it dies.
--
-- Parameters: p_limit     most timers
--             p_ahead_ms  how far to look for the next timer; NULL = no limit
--             p_queue     fire only the timers of this queue; NULL = of all
--             p_pace_ms   how long the caller may pause for the sake of a larger batch
-- Returns:    the rows of log_timers_store_v1 for the timers that were fired, and one with NULL as queue: how many were, and in how
--             many microseconds the next is due (0 = now; NULL = there is none, or firing is switched off).
--             prompt_us is like next_us, for the time at which such a pause must end (timers_prompt_at_v1,
--             flows_hurry_at_v1).
--             A row that has fired 0 names a partition in which timers_reopen_v1 has opened jobs.
-- Algorithm:  timers whose time has come by this server's clock, earliest first, and then in the order in which
--             they were set. After a full batch, half of the session's next one goes to other queues in turn.
--             They share the bytes too, and chance decides which large timer goes first.
--             Those of a partition become one segment: blobs of one frame each,
--             put together, are a blob. At most 64 KiB are put together, or one larger timer: log_segment_size_v1
--             knows the first frame only, and a segment has a largest size. Under a retentionBytes for which that is
--             much, each timer is a piece, and so a segment of its own. No duplicates are looked for (data-plane detail, C24): a timer is a
--             promise of its own, whatever else has its transaction id.
--             A fire of all queues begins with flows_step_v1, and next_us includes the next such step. A fire of one
--             timer ends with it, because the keeper is then looking for what fails: the release of a job that cannot
--             be stored must commit, so that its timer can be put off. A step that fails must put off no timer.
-- Tables:     log_timers (delete), flow_jobs (update), queues, system_state (read), those of flows_step_v1,
--             log_timers_store_v1 and push_receipts_add_v1
-- Locks, in order: those of flows_step_v1, log_timers rows (never waiting), those of log_timers_store_v1,
--             those of timers_reopen_v1 and push_receipts_add_v1
create or replace function queen.log_timers_fire_v2(p_limit int, p_ahead_ms int,
                                                    p_queue text default null, p_pace_ms int default 0)
returns table (queue text, partition text, fired bigint, next_us bigint, prompt_us bigint,
               partition_id uuid, last_offset bigint)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
    v_flows_at timestamptz := case when p_queue is null and p_limit > 1 then queen.flows_step_v1(p_pace_ms > 0) end;
    v_now constant timestamptz := clock_timestamp(); -- the index on visible_at serves no volatile function
    v_until constant timestamptz := coalesce(v_now + p_ahead_ms * interval '1 ms', '9999-01-01');
    v_first constant queen.timer_position := queen.timers_first_v1(v_until);
    v_next timestamptz := v_first.visible_at;
    v_prompt timestamptz;
    c_turn constant text := current_setting('queen.timers_turn', true); -- '' unless the last batch was full; then '<' and p_below
    v_below text := coalesce(substr(c_turn, 2), '');
    v_others queen.timer_position[] := '{}';
    v_queues text[];
    v_partitions text[];
    v_counts int[];
    v_hashes bytea[];
    v_blobs bytea[];
    v_receipt_queues text[];
    v_receipt_partitions text[];
    v_digests bytea[];
    v_message_ids uuid[];
    v_undelayed bytea[];
    v_receipt_hashes bytea[];
    v_postponed boolean[];
    v_flows jsonb; -- by {queue,partition}: the ids of the segment's messages, with null for one without a flow
    v_ids jsonb;
    v_reopening queen.log_timers[];
begin
    if v_next is not null and not queen.switch_is_on_v1('timers_fire_enabled') then
        v_next := null;
    elsif v_next <= v_now then
        if c_turn <> '' and p_limit > 1 and p_queue is null then
            select * into v_below, v_others from queen.timers_turn_v2(v_below, p_limit / 2, v_now);
        end if;
        with few as (
            select s.place
            from (select t.place, t.size, sum(t.size) over (order by t.rank, random() rows unbounded preceding) as upto
                  from (select h.queue, h as head from unnest(v_others) as h union all select p_queue, v_first) as u,
                       queen.timers_take_v2(u.queue, u.head, v_now,
                                            case when v_others = '{}' then p_limit
                                                 when u.queue is null then p_limit / 2
                                                 else p_limit / 2 / cardinality(v_others) end) as t) as s
            where s.upto <= 65536 or s.upto = s.size
        ), taken as (
            delete from queen.log_timers t where t.ctid = any (array(select d.place from few d))
            returning t.queue, t.timer_key,
                      queen.spread_partition_v1(t.queue, t.partition, t.hash, t.is_job)
                          as partition,
                      t.deliver_at, t.updated_at, t.hash, t.blob, t.message_id,
                      t.push_digest as digest, case when t.undelayed then t.hash end as undelayed_hash, t.in_flow, t.postpones,
                      t.reopens is true as reopens, case when t.reopens then t end as timer
        ), segments as (
            select k.queue, k.partition, count(*)::int as count,
                   string_agg(k.hash, ''::bytea order by k.deliver_at, k.updated_at, k.message_id, k.timer_key) as hashes,
                   string_agg(case when k.queue in (select q.name from queen.queues q
                                                    where q.retention_enabled and q.retention_bytes > 0
                                                      and q.retention_bytes < 16 * 65536)
                                   then queen.log_piece_v1(k.blob) else k.blob end,
                              ''::bytea order by k.deliver_at, k.updated_at, k.message_id, k.timer_key) as blob,
                   bool_or(k.in_flow) as has_flows
            from taken k where not k.reopens
            group by k.queue, k.partition
        )
        select s.*, r.*
        into v_queues, v_partitions, v_counts, v_hashes, v_blobs, v_flows,
             v_receipt_queues, v_receipt_partitions, v_digests, v_message_ids, v_undelayed, v_receipt_hashes, v_postponed, v_reopening
        from (select array_agg(queue), array_agg(partition), array_agg(count), array_agg(hashes), array_agg(blob),
                     jsonb_object_agg(array[g.queue, g.partition]::text, array(
                         select case when k.in_flow then k.message_id end from taken k
                         where k.queue = g.queue and k.partition = g.partition and not k.reopens
                         order by k.deliver_at, k.updated_at, k.message_id, k.timer_key)) filter (where g.has_flows)
              from segments g) as s,
             (select array_agg(queue), array_agg(partition), array_agg(digest), array_agg(message_id), array_agg(undelayed_hash),
                     array_agg(hash), array_agg(postpones), array_agg(timer) filter (where reopens)
              from taken where digest is not null) as r;
        v_next := (queen.timers_next_v1(null, v_first, v_until)).visible_at;
        perform set_config('queen.timers_turn', case when v_next <= v_now then '<' || v_below else '' end, false);
    end if;

    if v_queues is not null then
        for queue, partition, fired, partition_id, last_offset in
            select * from queen.log_timers_store_v1(
                queen.segments_by_name_v1(v_queues, v_partitions, v_counts, v_hashes), v_blobs)
        loop
            return next;
            v_ids := v_flows -> array[queue, partition]::text;
            if v_ids is not null then
                perform queen.flow_jobs_fired_v1(array(select jsonb_array_elements_text(v_ids)::uuid), partition_id,
                                                 last_offset - fired + 1);
                v_flows_at := least(v_flows_at, v_now + queen.flows_interval_v1());
            end if;
        end loop;
    end if;
    if v_reopening is not null then
        return query
        select r.queue, queen.job_partition_name_v1(), 0::bigint, null::bigint, null::bigint,
               r.partition_id, r.last_offset
        from queen.timers_reopen_v1(v_reopening) as r;
        v_flows_at := least(v_flows_at, v_now + queen.flows_interval_v1());
    end if;
    if v_digests is not null then
        perform queen.push_receipts_add_v1(v_receipt_queues, v_digests, v_message_ids, v_undelayed, v_receipt_partitions,
                                           v_receipt_hashes, v_postponed);
    end if;
    if v_next <= v_now then
        v_prompt := v_next;
    elsif v_next <= v_now + p_pace_ms * interval '1 ms' then
        v_prompt := queen.timers_prompt_at_v1(v_next, v_now + p_pace_ms * interval '1 ms', p_limit);
    end if;
    if p_queue is null and p_limit = 1 then
        begin
            v_flows_at := least(v_flows_at, queen.flows_step_v1(p_pace_ms > 0));
        exception when others then
            null; -- the next full fire reports it
        end;
    end if;
    if v_flows_at <= v_now then
        v_prompt := v_flows_at;
    elsif v_flows_at is not null then
        v_prompt := least(v_prompt, queen.flows_hurry_at_v1(clock_timestamp()));
    end if;
    return query
    select null::text, null::text, coalesce((select sum(c) from unnest(v_counts) as c), 0)::bigint,
           (select greatest(ceil(extract(epoch from n.at - clock_timestamp()) * 1000000), 0)::bigint
            from (select least(v_next, v_flows_at, v_prompt)) as n (at) where n.at is not null),
           (select greatest(ceil(extract(epoch from v_prompt - clock_timestamp()) * 1000000), 0)::bigint
            where v_prompt is not null),
           null::uuid, null::bigint;
end
$$;
