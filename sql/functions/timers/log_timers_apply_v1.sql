-- log_timers_apply_v1: schedules and cancels timers in the caller's transaction.
--
-- Parameters: p_ops         schedule, reschedule (both one upsert on (queue, timer key)), cancel, or push (log_timers_push_v1)
--             p_queues, p_keys, p_partitions  names, checked by the caller
--             p_delays_us   microseconds from now to the delivery; negative = minus its time in microseconds since 1970.
--                           A time that has passed means now.
--             p_txns, p_message_ids, p_hashes, p_blobs  the message: transaction id, id, hash, segment of
--                           one frame. All of these are NULL for a cancel.
--             p_now         NULL = the transaction's start
--             p_retries     false: the timer of a retry is absent. For a caller that locks cursors afterwards.
--             p_flows       an array with the checked flow of each operation, or null; NULL = none has one
--             p_creates_jobs  as of flow_queue_check_v1
--             p_owner       the owner of the timers that it schedules; NULL = none
--             p_own_ids     NULL = a schedule replaces any timer. Otherwise only one of p_owner,
--                           or with one of these message ids (app/worker/timers/timer_owner.h).
--             p_granted     for each operation, the partitions in which it may replace or cancel a
--                           timer, as of grant_covers_v1
-- Returns:    per operation its ordinal (1-based), status (scheduled, rescheduled, cancelled, absent,
--             too_late), deliver_at and the transaction id of the timer. A push is scheduled, or a duplicate
--             whose txn has the 16 bytes of the first message's id.
-- Raises:     22023 on misaligned arrays, an unknown operation, a timer named twice but by pushes, a flow outside
--             a job queue or with a partition; QS001
--             timers_disabled when the switch for scheduling is off (cancels alone still work);
--             QS005 for a timer that it may not replace; QG001 for one outside p_granted;
--             40001 for a schedule or cancel whose timer is still in the outbox, so that the worker tries again
-- Algorithm:  in (queue, timer key) byte order, and retries last. A timer that a cancel sees but cannot get, since a fire
--             or another call had it first, is too_late; one that is not there is absent.
--             Pushes that follow each other in that order are stored as one batch, which ends before a key repeats.
-- Tables:     log_timers (read, insert, update, delete), outbox, queues, system_state (read),
--             those of log_timers_push_v1, retry_timer_change_v1 and timers_cancelled_keep_v1
-- Locks, in order: log_timers rows ascending by (queue, timer_key). Only kv rows may be held before.
--             Then the queues of cancelled jobs KEY SHARE.
create or replace function queen.log_timers_apply_v1(p_ops text[], p_queues text[], p_keys text[],
                                                     p_partitions text[], p_delays_us bigint[],
                                                     p_txns bytea[], p_message_ids uuid[],
                                                     p_hashes bytea[], p_blobs bytea[], p_now timestamptz,
                                                     p_retries boolean default true, p_flows jsonb default null,
                                                     p_creates_jobs boolean default false,
                                                     p_owner text default null,
                                                     p_own_ids uuid[] default null,
                                                     p_granted jsonb[] default null)
returns table (ordinal int, status text, deliver_at timestamptz, txn bytea)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    v_now timestamptz := coalesce(p_now, now());
    v_count int := cardinality(p_ops);
    v_order int[] := '{1}'; -- the ordinals, in the order of their locks
    v_name text;
    v_op queen.timer_push;
    v_delay_us bigint;
    v_seen boolean;
    v_first uuid;
    v_pushes queen.timer_push[]; -- the batch so far
    v_firsts uuid[];
    v_flow jsonb;
    v_checked text; -- the last queue that was found to take flows
    v_timer queen.log_timers;
    v_in_flow boolean;
    v_granted jsonb;
    v_cancelled queen.log_timers[];
begin
    if (cardinality(p_queues), cardinality(p_keys), cardinality(p_partitions), cardinality(p_delays_us),
        cardinality(p_txns), cardinality(p_message_ids), cardinality(p_hashes), cardinality(p_blobs))
       <> (v_count, v_count, v_count, v_count, v_count, v_count, v_count, v_count) then
        raise exception 'QTIMER misaligned arrays' using errcode = '22023';
    end if;
    if v_count > 1 and 'push' <> any (p_ops) then
        perform from unnest(p_ops, p_queues, p_keys) as u (op, queue, key)
        group by u.queue, u.key having count(*) > 1 and bool_or(u.op <> 'push');
        if found then
            raise exception 'QTIMER a (queue, timerKey) appears more than once in one call' using errcode = '22023';
        end if;
    end if;
    if p_ops && array['schedule', 'reschedule', 'push'] and not queen.switch_is_on_v1('timers_schedule_enabled') then
        raise exception 'timers_disabled: scheduling of timers is switched off' using errcode = 'QS001';
    end if;

    if v_count > 1 then
        v_order := array(select u.ord from unnest(p_queues, p_keys) with ordinality as u (queue, key, ord)
                         order by queen.retry_timer_key_is_v1(u.key), u.queue collate "C", u.key collate "C", u.ord);
    end if;
    for turn in 1 .. coalesce(v_count, 0) loop
        ordinal := v_order[turn];
        v_name := p_ops[ordinal];
        v_delay_us := p_delays_us[ordinal];
        deliver_at := case when v_name <> 'cancel'
                           then greatest(v_now, case when v_delay_us < 0 then timestamptz 'epoch' else v_now end
                                                + abs(v_delay_us) * interval '1 microsecond') end;
        txn := null;
        v_granted := p_granted[ordinal];
        v_flow := nullif(p_flows -> (ordinal - 1), 'null');
        v_op := (p_queues[ordinal], p_keys[ordinal], p_partitions[ordinal], deliver_at, p_txns[ordinal],
                 p_message_ids[ordinal], p_hashes[ordinal], p_blobs[ordinal], true,
                 nullif(v_flow is not null and v_delay_us = 0, false), v_flow, false)::queen.timer_push;
        if v_name <> 'push' then
            perform from queen.outbox o
            where o.queue = v_op.queue collate "C" and o.transaction_id = v_op.key collate "C"
              and o.deliver_at is not null limit 1;
            if found then
                raise exception 'a delayed push from SQL is still in the outbox' using errcode = '40001';
            end if;
        end if;
        if v_name = 'push' then
            if v_flow is not null and v_op.queue is distinct from v_checked then
                perform queen.flow_queue_check_v1(v_op.queue, p_creates_jobs);
                v_checked := v_op.queue;
            end if;
            v_pushes := v_pushes || v_op;
            continue when p_ops[v_order[turn + 1]] = 'push' and p_keys[v_order[turn + 1]] <> v_op.key;
            v_firsts := queen.log_timers_push_v1(v_pushes, p_are_jobs => p_creates_jobs);
            for i in 1 .. cardinality(v_pushes) loop
                ordinal := v_order[turn - cardinality(v_pushes) + i];
                deliver_at := v_pushes[i].deliver_at;
                status := case when v_firsts[i] = v_pushes[i].message_id then 'scheduled' else 'duplicate' end;
                txn := case when status = 'duplicate' then uuid_send(v_firsts[i]) end;
                return next;
            end loop;
            v_pushes := null;
            continue;
        elsif v_name in ('schedule', 'reschedule') and queen.retry_timer_key_is_v1(v_op.key)
              and exists (select from queen.queues q join queen.log_groups g on g.queue_id = q.id
                          where q.name = v_op.queue and g.id::text = split_part(v_op.key, ':', 2)) then
            if p_own_ids is not null then
                raise exception 'operation %', ordinal - 1 using errcode = 'QS005';
            end if;
            txn := v_op.txn;
            status := case when p_retries then queen.retry_timer_change_v1(
                               v_op.queue, v_op.key, deliver_at, v_op.hash, v_op.blob, v_granted)
                           else 'absent' end;
        elsif v_name in ('schedule', 'reschedule') then
            txn := v_op.txn;
            insert into queen.log_timers as t (queue, timer_key, partition, deliver_at, visible_at, txn, message_id,
                                               hash, blob, created_at, updated_at, is_job, owner)
            values (v_op.queue, v_op.key, v_op.partition, deliver_at, deliver_at, txn,
                    v_op.message_id, v_op.hash, v_op.blob, v_now, v_now,
                    nullif(queen.queue_spread_v1(v_op.queue) < 0, false), p_owner)
            on conflict (queue, timer_key) do update
            set partition = excluded.partition, deliver_at = excluded.deliver_at,
                visible_at = excluded.visible_at, txn = excluded.txn,
                message_id = case when t.in_flow then t.message_id else excluded.message_id end,
                hash = excluded.hash, blob = excluded.blob, attempts = 0, last_error = null,
                updated_at = excluded.updated_at, owner = excluded.owner
            where (v_granted is null
                   or queen.timer_grant_check_v1(v_granted, t.timer_key, t.partition))
              and (p_own_ids is null or t.owner = p_owner or t.message_id = any (p_own_ids))
            returning case when t.xmax = 0 then 'scheduled' else 'rescheduled' end, t.in_flow, t.message_id
            into status, v_in_flow, v_first;
            if not found then
                raise exception 'operation %', ordinal - 1 using errcode = 'QS005';
            elsif v_in_flow and v_op.partition <> 'Default' then
                raise exception 'QTIMER op %: a job with a flow takes no partition', ordinal - 1
                    using errcode = '22023';
            elsif v_in_flow then -- the upsert has kept the old id, by which its row is found
                update queen.log_timers t set message_id = v_op.message_id
                where t.queue = v_op.queue and t.timer_key = v_op.key
                returning t.* into v_timer;
                perform queen.flow_job_move_v1(v_first, v_timer);
            end if;
        elsif v_name = 'cancel' then
            perform queen.await_standby_v1();
            select true into v_seen from queen.log_timers t where t.queue = v_op.queue and t.timer_key = v_op.key;
            delete from queen.log_timers t where t.queue = v_op.queue and t.timer_key = v_op.key
            returning t.* into v_timer;
            txn := v_timer.txn;
            status := case when found then 'cancelled' when v_seen then 'too_late'
                           when p_retries then queen.retry_timer_change_v1(
                               v_op.queue, v_op.key, null, null, null, v_granted)
                           else 'absent' end;
            if v_timer.message_id is not null then
                if v_granted is not null then
                    perform queen.timer_grant_check_v1(v_granted, v_op.key, v_timer.partition);
                end if;
                v_cancelled := v_cancelled || v_timer;
            end if;
            if v_timer.in_flow then
                perform queen.flow_jobs_drop_v1(array[v_timer.message_id]);
            end if;
        else
            raise exception 'QTIMER op %: unknown operation', ordinal - 1 using errcode = '22023';
        end if;
        return next;
    end loop;
    if v_cancelled is not null then
        perform queen.timers_cancelled_keep_v1(v_cancelled);
    end if;
end
$$;
