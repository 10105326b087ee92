-- log_transaction_call_v3: a client's transaction, or several merged ones: all parts or none.
--
-- Parameters: p_request_id  the request
--             p_retry      an earlier try under this id may have committed, or may still come
--             p_kv         operations on keys
--             p_timers     timers to set or cancel, and delayed pushes
--             p_segments   as of log_push_multi_v1: those to store, and then the probes
--             p_pushes     their conditions, and unique keys
--             p_timer_blobs, p_push_blobs  the compressed messages of the timers and the segments,
--                          aligned with them. In a row they would be copied twice more.
--             p_acks       the acks by cursor, and the leases that the request names
--             p_letters    the messages that the acks turn into dead letters, after QT003
--             p_positions  cursors to set after the acks, as of positions_rows_v1; NULL = none
--             p_limits     what the pushes add to queues with maxSize
--             p_timers_granted  p_granted of log_timers_apply_v1
--             schema.sql describes the fields of each part.
-- Returns:    one row, with the outcome or else a refusal. The outcome's lists are in input order:
--             {"kv":[result as a JSON text],"timers":[{status,deliverUs,txn (hex),postpones}],
--             "pushes":[{id,base,atUs,accepted,unknownUs,behind,told (hex)}],
--             "acks":[as of log_transaction_acks_v2 or log_transaction_batches_v1]}
-- Refusals:   are returned and not raised, so that keys and values do not reach the server's log.
--             Places in a detail count from 0.
--             QG001  the caller's grants do not allow what a timer or a position would do
--             QK003  a key/value precondition has failed; the detail is that of kv_apply_v1
--             QT001  a pushed id is inside its dedup window: {"push","index":item in it,"off",
--                    "all":[[push, index, off] of every such id]}. Postponements do not count
--                    (timers/README.md). Or the id of a delayed push is in use:
--                    {"timer","status":duplicate or taken,"all":[]}
--             QT002  an ack is refused. This and the next two have the details of
--                    log_transaction_acks_v2.
--             QT003  p_letters lacks a dead letter; the caller reads it and tries again
--             QT006  an ack or position needs purged hashes, which the caller restores
--             QT004  a position names an unknown queue
--             QT005  a transaction with positions, or without acks, has lost a lease
--             QT007  maxSize leaves no room, or applies although p_limits names no queue
--             QT008  the job of a unique key no longer waits
--             QT009  a segment would not begin at its expected offset, or its partition has another
--                    id or has lost the writer's last record. The last two outrank QT001:
--                    {"push","index":0,"id":the partition,"next":offset,"historyChanged"}
-- Raises:     QT000 for misaligned acks or letters, and any other error of the functions called
-- Algorithm:  a retry waits for the try before it, which then has either recorded its outcome or
--             done nothing. A refused retry is recorded too, so that an earlier try that arrives
--             later fails on the primary key.
-- Tables:     request_outcomes (read, insert), and those of the functions called
-- Locks, in order: advisory, on the request id; kv; log_timers; advisory, on the queues with
--             maxSize; queues; log_groups; log_partitions; log_consumers; log_jobs. That is the
--             lock order of sql/README.md. Last come those of retry_timer_change_v1, whose cursor
--             can be out of order, and of job_keys_hold_v1, which are and so have a timeout.
create or replace function queen.log_transaction_call_v3(
    p_request_id uuid,
    p_retry boolean,
    p_kv queen.kv_part,
    p_timers queen.timers_part,
    p_timer_blobs bytea[],
    p_segments queen.segments,
    p_pushes queen.pushes_part,
    p_push_blobs bytea[],
    p_acks queen.acks_part,
    p_letters queen.letters_part,
    p_positions jsonb,
    p_limits queen.limits_part,
    p_timers_granted jsonb[] default null
)
returns table (outcome text, state text, error text, detail text)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_duplicate constant int := 2; -- this and the next: statuses of log_push_multi_v1
    c_needs_size_check constant int := 3;
    c_tell constant int := 256; -- hashes of one gap; few, because the outcome is stored
    c_ack_count constant int := cardinality(p_acks.partition_ids);
    -- A subscript into a field may scan its array from the start. One into a variable does not.
    c_offsets constant bigint[] := p_pushes.expected_offsets;
    c_ids constant uuid[] := p_pushes.expected_ids;
    v_outcome jsonb;
    v_kv text[];
    v_timers jsonb;
    v_pushes jsonb;
    v_again jsonb;
    v_conflict jsonb;
    v_replaced int; -- the first segment whose partition does not have its expected id
    v_changed int[]; -- the segments whose writers have read a lost record
    v_found queen.push_result[]; -- segments with duplicates
    v_postponed jsonb; -- rows of push_repeats_settle_v1
    v_acks jsonb;
    v_limited boolean;
    v_holds boolean := true;
    v_cursors queen.cursor_acks[];
    v_snapshots queen.letter_snapshot[];
begin
    if c_ack_count <> any (array[
                cardinality(p_acks.groups), cardinality(p_acks.workers),
                cardinality(p_acks.batch_ends), cardinality(p_acks.batch_counts),
                cardinality(p_acks.hashes), cardinality(p_acks.statuses)])
        or cardinality(p_letters.places) <> any (array[
                cardinality(p_letters.offsets), cardinality(p_letters.message_ids),
                cardinality(p_letters.txns), cardinality(p_letters.payloads),
                cardinality(p_letters.errors)])
    then
        raise exception 'QTXN misaligned arrays' using errcode = 'QT000';
    end if;

    -- 1. Wait for any other try of this request. A retry returns the recorded outcome, if any.
    perform pg_advisory_xact_lock(hashtextextended('queen.request/' || p_request_id, 42));
    if p_retry then
        select request_outcomes.outcome
        into v_outcome
        from queen.request_outcomes
        where request_outcomes.request_id = p_request_id;
        if found then
            perform queen.await_standby_v1();
            return query
            select case when refusal.state is null then v_outcome::text end as outcome,
                   refusal.state, refusal.error, refusal.detail
            from jsonb_to_record(v_outcome) as refusal (state text, error text, detail text);
            return;
        end if;
    end if;

    -- A refusal rolls back this whole block. The header names each code.
    begin
        -- 2. Run the key/value operations.
        if p_kv.ops is not null then
            v_kv := queen.kv_apply_v1(
                p_kv.ops, p_kv.value_texts, p_now => null, p_in_transaction => true);
        end if;

        -- 3. Set and cancel the timers. Refuse a delayed push whose id is in use.
        if cardinality(p_timers.ops) > 0 then
            select jsonb_agg(
                       jsonb_build_object(
                           'status', timer.status,
                           'txn', encode(timer.txn, 'hex'),
                           'deliverUs', (extract(epoch from timer.deliver_at) * 1000000)::bigint)
                       order by timer.ordinal),
                   jsonb_agg(
                       jsonb_build_object('timer', timer.ordinal - 1, 'all', '[]'::jsonb)
                       order by timer.ordinal)
                       filter (where timer.status = 'duplicate') -> 0
            into v_timers, v_again
            from queen.log_timers_apply_v1(
                p_timers.ops, p_timers.queues, p_timers.keys, p_timers.partitions,
                p_timers.delays_us, p_timers.txns, p_timers.message_ids, p_timers.hashes,
                p_timer_blobs, p_now => null, p_retries => false, p_flows => p_timers.flows,
                p_granted => p_timers_granted
            ) as timer;
            if v_again is not null then
                raise exception 'a delayed transactionId is in use'
                    using errcode = 'QT001', detail = v_again::text;
            end if;
        end if;

        -- 4. Check maxSize.
        if cardinality(p_limits.queues) > 0 then
            if not queen.queue_room_take_v1(
                    p_limits.queues, p_limits.counts, p_limits.requests, p_acks.partition_ids,
                    p_limits.acked_by)
            then
                raise exception 'a queue is full' using errcode = 'QT007';
            end if;
        end if;

        -- 5. Create what delayed pushes, positions and acks without a lease need. The lock order
        --    puts this before the locks on partitions and cursors.
        if 'push' = any (p_timers.ops) then
            perform queen.queues_take_delays_v1(
                array(
                    select timer.queue
                    from unnest(p_timers.ops, p_timers.queues) as timer (op, queue)
                    where timer.op = 'push'
                ));
        end if;
        if p_positions is not null then
            p_positions := queen.positions_prepare_v1(
                p_positions, p_segments.queues, p_segments.partitions);
        end if;
        if cardinality(p_acks.leases) = 0 and '' = any (p_acks.workers) then
            perform queen.log_cursors_ensure_v1(
                array(select queen.scope_partition_v1(unnest(p_acks.partition_ids))),
                p_acks.groups);
        end if;

        -- 6. Store the pushes. Try the shortcut first, unless a queue has maxSize.
        if cardinality(p_push_blobs) > 0 and cardinality(p_limits.queues) = 0 then
            v_pushes := queen.log_transaction_pushes_v1(
                p_request_id, p_segments, p_push_blobs, p_pushes, c_tell);
        end if;
        if cardinality(p_push_blobs) > 0 and v_pushes is null then
            if 0 <= any (p_pushes.previous_offsets) then
                v_changed := queen.appends_history_check_v1(
                    p_segments.queues, p_segments.partitions, p_pushes.previous_offsets,
                    p_pushes.previous_ts);
            end if;
            select jsonb_agg(
                       jsonb_build_object(
                           'id', pushed.partition_id,
                           'base', pushed.base_offset,
                           'accepted', pushed.accepted,
                           'behind', pushed.behind,
                           'told', encode(pushed.told, 'hex'),
                           'atUs', (extract(epoch from pushed.created_at) * 1000000)::bigint,
                           'unknownUs', (extract(epoch from pushed.unknown_at) * 1000000)::bigint)
                       order by pushed.ordinal),
                   array_agg(pushed) filter (where pushed.status = c_duplicate),
                   bool_or(pushed.status = c_needs_size_check),
                   jsonb_agg(
                       jsonb_build_object(
                           'push', pushed.ordinal - 1,
                           'index', 0,
                           'id', pushed.partition_id,
                           'next', pushed.base_offset))
                       filter (where pushed.base_offset <> c_offsets[pushed.ordinal]) -> 0,
                   min(pushed.ordinal)
                       filter (where pushed.partition_id <> c_ids[pushed.ordinal])
            into v_pushes, v_found, v_limited, v_conflict, v_replaced
            from queen.log_push_multi_v1(
                p_segments, p_push_blobs, p_request_id, p_retry => false, p_tell => c_tell,
                p_unlimited => cardinality(p_limits.queues) = 0) as pushed;
            if v_limited then
                raise exception 'a queue has a size limit' using errcode = 'QT007';
            end if;
            -- 6a. Refuse a partition with another id or history, whatever it holds.
            v_replaced := coalesce(v_replaced, v_changed[1]);
            if v_replaced is not null then
                raise exception 'a partition is not the one that its writer has read'
                    using errcode = 'QT009', detail = jsonb_build_object(
                        'push', v_replaced - 1,
                        'index', 0,
                        'historyChanged', v_replaced = any (v_changed),
                        'id', v_pushes -> (v_replaced - 1) -> 'id',
                        'next', v_pushes -> (v_replaced - 1) -> 'base')::text;
            end if;
            -- 6b. Refuse duplicates, except for delayed items that postpone their original.
            if v_found is not null then
                with kept as (
                    select repeated.*
                    from queen.push_repeats_settle_v1(
                        p_segments.queues, p_segments.partitions, p_segments.hashes,
                        array(
                            select probe
                            from unnest(v_found) as probe
                            where p_segments.counts[probe.ordinal] = 0
                        )) as repeated
                    where repeated.postponers <> '{}'
                )
                select (select jsonb_agg(kept) from kept),
                       jsonb_agg(
                           jsonb_build_array(pushed.ordinal - 1, duplicate.item, duplicate.off)
                           order by pushed.ordinal, duplicate.item)
                into v_postponed, v_again
                from unnest(v_found) as pushed,
                     unnest(pushed.dup_index, pushed.dup_offset) as duplicate (item, off)
                where (pushed.ordinal, duplicate.item)
                          not in (select kept.segment, kept.item from kept);
                perform queen.transaction_duplicates_refuse_v1(v_again);
            end if;
            -- 6c. Refuse an offset that is not the expected one.
            if v_conflict is not null then
                raise exception 'a push is not at its expectedOffset'
                    using errcode = 'QT009', detail = v_conflict::text;
            end if;
        end if;

        -- 7. With positions, or with leases but no acks, lock all cursors and check the leases.
        if p_positions is not null or (cardinality(p_acks.leases) > 0 and c_ack_count = 0) then
            v_holds := queen.transaction_lock_v1(
                p_positions, p_acks.partition_ids, p_acks.groups, p_acks.leases,
                p_acks.lease_partition_ids);
        end if;

        -- 8. Apply the acks.
        -- 8a. Try the shortcut if each completes a whole batch under its own lease.
        if c_ack_count > 0
            and array_position(p_acks.batch_ends, null) is null
            and '' <> all (p_acks.workers)
        then
            v_acks := queen.log_transaction_batches_v1(
                p_acks.partition_ids, p_acks.groups, p_acks.workers, p_acks.batch_ends,
                p_acks.batch_counts);
        end if;
        -- 8b. Otherwise take the general path.
        if c_ack_count > 0 and v_acks is null then
            v_cursors := array(
                select (ack.place, queen.scope_partition_v1(ack.id), ack.consumer_group, ack.worker,
                        ack.batch_end, ack.batch_count, ack.hashes, ack.statuses,
                        p_acks.errors -> (ack.place::int - 1))::queen.cursor_acks
                from unnest(
                    p_acks.partition_ids, p_acks.groups, p_acks.workers, p_acks.batch_ends,
                    p_acks.batch_counts, p_acks.hashes, p_acks.statuses
                ) with ordinality as ack (
                    id, consumer_group, worker, batch_end, batch_count, hashes, statuses, place));
            if cardinality(p_letters.places) > 0 then
                v_snapshots := array( -- in a from clause, unnest would write the payloads to disk
                    select (unnest(p_letters.places), unnest(p_letters.offsets),
                            unnest(p_letters.message_ids), unnest(p_letters.txns),
                            unnest(p_letters.payloads), unnest(p_letters.errors)
                           )::queen.letter_snapshot);
            end if;
            v_acks := queen.log_transaction_acks_v2(
                p_acks.leases, v_cursors, v_snapshots, p_restores => true,
                p_only_acks => num_nonnulls(v_kv, v_timers, v_pushes, p_positions) = 0);
        end if;

        -- 9. Refuse if step 7 found a lost lease. Then set the positions.
        if not v_holds then
            raise exception 'requiredLeases: invalid or expired lease' using errcode = 'QT005';
        end if;
        if p_positions is not null then
            perform queen.positions_apply_v1(p_positions, p_acks.leases);
        end if;

        -- 10. Check that the acks or positions have released the original of each postponement, and
        --     mark those timers in the outcome.
        if v_postponed is not null then
            perform queen.transaction_duplicates_refuse_v1(
                queen.transaction_repeats_check_v1(
                    v_postponed, p_timers.message_ids, p_acks.partition_ids, p_acks.groups,
                    p_timers.members, p_moves => p_positions is not null));
            select jsonb_agg(
                case
                    when timer.id in (
                            select postponed.message_id
                            from jsonb_to_recordset(v_postponed) as postponed (message_id uuid)
                        )
                        then timer.result || '{"postpones": true}'
                    else timer.result
                end
                order by timer.ord)
            into v_timers
            from rows from (jsonb_array_elements(v_timers), unnest(p_timers.message_ids))
                with ordinality as timer (result, id, ord);
        end if;

        -- 11. An absent timer may be a waiting retry. Step 3 left those, to keep the lock order.
        if v_timers @> '[{"status": "absent"}]' then
            select jsonb_agg(
                case
                    when timer.result ->> 'status' <> 'absent' then timer.result
                    else timer.result
                        || jsonb_build_object(
                            'status', queen.retry_timer_change_v1(
                                timer.queue, timer.key,
                                queen.job_time_v1((timer.result ->> 'deliverUs')::bigint),
                                timer.hash, timer.blob, timer.granted))
                end
                order by timer.ord)
            into v_timers
            from rows from (
                jsonb_array_elements(v_timers), unnest(p_timers.queues), unnest(p_timers.keys),
                unnest(p_timers.hashes), unnest(p_timer_blobs), unnest(p_timers_granted))
                with ordinality as timer (result, queue, key, hash, blob, granted, ord);
        end if;

        -- 12. Keep the jobs that wait under the unique keys from starting before the commit.
        if cardinality(p_pushes.key_ids) > 0
            and not queen.job_keys_hold_v1(p_pushes.key_digests, p_pushes.key_ids)
        then
            raise exception 'the job of a uniqueKey has started meanwhile' using errcode = 'QT008';
        end if;

        -- 13. Record the outcome for a retry.
        v_outcome := jsonb_build_object(
            'kv', coalesce(to_jsonb(v_kv), '[]'),
            'timers', coalesce(v_timers, '[]'),
            'pushes', coalesce(v_pushes, '[]'),
            'acks', coalesce(v_acks, '[]'));
        insert into queen.request_outcomes (request_id, outcome) values (p_request_id, v_outcome);
        outcome := v_outcome;
    exception when sqlstate 'QK003' or sqlstate 'QT001' or sqlstate 'QT002' or sqlstate 'QT003'
        or sqlstate 'QT004' or sqlstate 'QT005' or sqlstate 'QT006' or sqlstate 'QT007'
        or sqlstate 'QT008' or sqlstate 'QT009' or sqlstate 'QG001'
    then
        get stacked diagnostics state = returned_sqlstate,
            error = message_text,
            detail = pg_exception_detail;
        -- Note a late ack, so that a slow consumer can be told from one that crashes.
        if state = 'QT002' then
            perform queen.log_late_ack_v1(
                queen.scope_partition_v1(ack.id), ack.consumer_group,
                case when ack.worker = '' then p_acks.leases else array[ack.worker] end)
            from unnest(p_acks.partition_ids, p_acks.groups, p_acks.workers)
                as ack (id, consumer_group, worker)
            where ack.worker <> '' or p_acks.leases <> '{}';
            perform queen.transaction_isolate_v1(
                queen.scope_partition_v1(p_acks.partition_ids[place]), p_acks.groups[place])
            from (select (detail::jsonb -> 'ack')::int + 1) as refused (place)
            where detail::jsonb ? 'redelivered';
        end if;
        -- Record the refusal of a retry, unless another try will follow.
        if p_retry and state not in ('QT003', 'QT006') then
            insert into queen.request_outcomes (request_id, outcome)
            values (p_request_id,
                    jsonb_build_object('state', state, 'error', error, 'detail', detail));
        end if;
    end;
    return next;
end
$$;
