-- log_transaction_call_v2: a client's transaction: key/value, timers, pushes and acks, all or
-- nothing.
-- A refusal is returned as an answer, not raised as an error, so that keys and values do not reach
-- the server's log.
--
-- Parameters: p_request_id  the request; p_retry  an earlier try under this id may have committed,
--                 or may still come
--             p_kv_ops, p_kv_values  as of kv_apply_v1; NULL = none
--             p_timer_*     as of log_timers_apply_v1
--             p_queues .. p_verified_ids, p_verified_at .. p_suspect_offsets  as of
--                 log_push_multi_v1, each (queue, partition) once, and probes for the delayed items
--             p_ack_*, p_errors  the fields of cursor_acks, aligned; p_dead_*  those of
--                 letter_snapshot
--             p_leases, p_restores  as of log_transaction_acks_v2
--             p_positions   as of positions_rows_v1; NULL = none. They are applied after the acks.
--             p_lease_pids  as of transaction_lock_v1
--             p_limit_*     as of queue_demands_v1, with p_ack_pids. Empty = the caller knows of no
--                 limit on its queues; NULL = maxSize is not checked
--             p_members     of merged transactions: which of them has sent each timer, and then
--                 each ack
--             p_expected, p_expected_ids  as of log_push_limited_v1
-- Returns:    one row, with the outcome or else a refusal. outcome: {"kv":[result as a JSON
--             text],"timers":[{status,deliverUs,txn (hex),postpones}],
--             "pushes":[{id,base,atUs,accepted,unknownUs,behind}],"acks":[as of
--             log_transaction_acks_v2]}, in the order of the parameters
-- Refusals:   what is raised by kv_apply_v1, log_timers_apply_v1, log_transaction_acks_v2; QT001
--             with {"push":place from 0,"index":item in it,"off","all"} as DETAIL when a pushed id
--             is inside its window.
--             "all" has [push, index, off] of every such id, but for postponements
--             (timers/README.md). For a timer of the kind push, DETAIL is {"timer":place from
--             0,"status":duplicate or taken,"all":[]};
--             QT005 when a transaction with positions, or without acks, has lost a lease;
--             QT007 when maxSize leaves no room, or applies to a queue although p_limit_queues is
--             empty; QT008 when job_keys_hold_v1 fails for p_key_*;
--             QT009 with {"push":place from 0,"index":0,"id":its partition,"next":that one's next
--             offset} as DETAIL when a segment would not begin at its expected offset, or its
--             partition has another id. The latter outranks duplicates.
-- Algorithm:  a lock on the request id makes a repeat wait for the try before it, which then is
--             either recorded, and answered from the record, or did nothing. A refused repeat is
--             recorded too: an earlier try that arrives later fails on the primary key. Not so
--             QT003 and QT006, which another try follows.
-- Tables:     those of the functions called; request_outcomes (read, insert)
-- Locks, in order: advisory (request id), kv ascending by (namespace, key), log_timers ascending by
--             (queue, timer_key), those of queue_room_take_v1 and queues_take_delays_v1, those of
--             log_push_multi_v1 (queues, log_partitions ascending by id), log_consumers ascending
--             by (partition_id, consumer_group), log_jobs.
create or replace function queen.log_transaction_call_v2(
    p_request_id uuid,
    p_retry boolean,
    p_kv_ops jsonb,
    p_kv_values text[],
    p_timer_ops text[],
    p_timer_queues text[],
    p_timer_keys text[],
    p_timer_partitions text[],
    p_timer_delays_us bigint[],
    p_timer_txns bytea[],
    p_timer_ids uuid[],
    p_timer_hashes bytea[],
    p_timer_blobs bytea[],
    p_queues text[],
    p_partitions text[],
    p_counts int[],
    p_hashes bytea[],
    p_verified bigint[],
    p_blobs bytea[],
    p_verified_from bigint[],
    p_verified_ids uuid[],
    p_leases text[],
    p_ack_pids uuid[],
    p_ack_groups text[],
    p_ack_workers text[],
    p_ack_ends bigint[],
    p_ack_counts int[],
    p_ack_hashes bytea[],
    p_ack_statuses text[],
    p_dead_acks int[],
    p_dead_offsets bigint[],
    p_dead_ids uuid[],
    p_dead_txns bytea[],
    p_dead_payloads bytea[],
    p_dead_errors text[],
    p_verified_at timestamptz[] default null,
    p_unverified_at timestamptz[] default null,
    p_suspect_segments int[] default null,
    p_suspect_items int[] default null,
    p_suspect_counts int[] default null,
    p_suspect_offsets bigint[] default null,
    p_positions jsonb default null,
    p_lease_pids uuid[] default null,
    p_restores boolean default false,
    p_limit_queues text[] default null,
    p_limit_counts int[] default null,
    p_limit_requests int[] default null,
    p_limit_acked_by int[] default null,
    p_errors jsonb default null,
    p_key_digests bytea[] default null,
    p_key_ids uuid[] default null,
    p_members int[] default null,
    p_timer_flows jsonb default null,
    p_expected bigint[] default null,
    p_expected_ids uuid[] default null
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
    v_outcome jsonb;
    v_kv text[];
    v_timers jsonb;
    v_pushes jsonb;
    v_again jsonb;
    v_conflict jsonb;
    v_replaced int; -- the first segment whose partition does not have its expected id
    v_found queen.push_result[]; -- segments with duplicates
    v_postponed jsonb; -- rows of push_repeats_settle_v1
    v_acks jsonb;
    v_limited boolean;
    v_holds boolean := true;
    v_cursors queen.cursor_acks[];
    v_snapshots queen.letter_snapshot[];
begin
    if cardinality(p_ack_pids) <> any (array[
                cardinality(p_ack_groups), cardinality(p_ack_workers), cardinality(p_ack_ends),
                cardinality(p_ack_counts), cardinality(p_ack_hashes), cardinality(p_ack_statuses)])
        or cardinality(p_dead_acks) <> any (array[
                cardinality(p_dead_offsets), cardinality(p_dead_ids), cardinality(p_dead_txns),
                cardinality(p_dead_payloads), cardinality(p_dead_errors)])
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

    -- A refusal rolls back this whole block.
    begin
        -- 2. Run the key/value operations.
        if p_kv_ops is not null then
            v_kv := queen.kv_apply_v1(
                p_kv_ops, p_kv_values, p_now => null, p_in_transaction => true);
        end if;

        -- 3. Set and cancel the timers. Refuse a delayed push whose id is in use.
        if cardinality(p_timer_ops) > 0 then
            select jsonb_agg(
                       jsonb_build_object(
                           'status', timer.status,
                           'txn', encode(timer.txn, 'hex'),
                           'deliverUs', (extract(epoch from timer.deliver_at) * 1000000)::bigint)
                       order by timer.ordinal),
                   jsonb_agg(
                       jsonb_build_object(
                           'timer', timer.ordinal - 1,
                           'status', timer.status,
                           'all', '[]'::jsonb)
                       order by timer.ordinal)
                       filter (where timer.status in ('duplicate', 'taken')) -> 0
            into v_timers, v_again
            from queen.log_timers_apply_v1(
                p_timer_ops, p_timer_queues, p_timer_keys, p_timer_partitions, p_timer_delays_us,
                p_timer_txns, p_timer_ids, p_timer_hashes, p_timer_blobs,
                p_now => null, p_retries => false, p_flows => p_timer_flows) as timer;
            if v_again is not null then
                raise exception 'a delayed transactionId is in use'
                    using errcode = 'QT001', detail = v_again::text;
            end if;
        end if;

        -- 4. Check maxSize.
        if cardinality(p_limit_queues) > 0 then
            if not queen.queue_room_take_v1(
                    p_limit_queues, p_limit_counts, p_limit_requests, p_ack_pids, p_limit_acked_by)
            then
                raise exception 'a queue is full' using errcode = 'QT007';
            end if;
        end if;

        -- 5. Create what delayed pushes, positions and acks without a lease need. The lock order
        --    puts this before the locks on partitions and cursors.
        if 'push' = any (p_timer_ops) then
            perform queen.queues_take_delays_v1(
                array(
                    select timer.queue
                    from unnest(p_timer_ops, p_timer_queues) as timer (op, queue)
                    where timer.op = 'push'
                ));
        end if;
        if p_positions is not null then
            perform queen.positions_prepare_v1(p_positions, p_queues, p_partitions);
        end if;
        if cardinality(p_leases) = 0 and '' = any (p_ack_workers) then
            perform queen.log_cursors_ensure_v1(
                array(select queen.scope_partition_v1(unnest(p_ack_pids))), p_ack_groups);
        end if;

        -- 6. Store the pushes.
        if cardinality(p_queues) > 0 then
            select jsonb_agg(
                       jsonb_build_object(
                           'id', pushed.partition_id,
                           'base', pushed.base_offset,
                           'accepted', pushed.accepted,
                           'behind', pushed.behind,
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
                       filter (where pushed.base_offset <> p_expected[pushed.ordinal]) -> 0,
                   min(pushed.ordinal)
                       filter (where pushed.partition_id <> p_expected_ids[pushed.ordinal])
            into v_pushes, v_found, v_limited, v_conflict, v_replaced
            from queen.log_push_multi_v1(
                p_queues, p_partitions, p_counts, p_hashes, p_verified, p_blobs, p_request_id,
                p_retry => false, p_verified_from => p_verified_from,
                p_verified_ids => p_verified_ids, p_verified_at => p_verified_at,
                p_unverified_at => p_unverified_at, p_suspect_segments => p_suspect_segments,
                p_suspect_items => p_suspect_items, p_suspect_counts => p_suspect_counts,
                p_suspect_offsets => p_suspect_offsets, p_tell => 0,
                p_unlimited => cardinality(p_limit_queues) = 0) as pushed;
            if v_limited then
                raise exception 'a queue has a size limit' using errcode = 'QT007';
            end if;
            -- 6a. Refuse a partition with another id, whatever it holds.
            if v_replaced is not null then
                raise exception 'a partition does not have its expectedPartitionId'
                    using errcode = 'QT009', detail = jsonb_build_object(
                        'push', v_replaced - 1,
                        'index', 0,
                        'id', v_pushes -> (v_replaced - 1) -> 'id',
                        'next', v_pushes -> (v_replaced - 1) -> 'base')::text;
            end if;
            -- 6b. Refuse duplicates, except for delayed items that postpone their original.
            if v_found is not null then
                with kept as (
                    select repeated.*
                    from queen.push_repeats_settle_v1(
                        p_queues, p_partitions, p_hashes,
                        array(
                            select probe
                            from unnest(v_found) as probe
                            where p_counts[probe.ordinal] = 0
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
        if p_positions is not null or (cardinality(p_leases) > 0 and cardinality(p_ack_pids) = 0)
        then
            v_holds := queen.transaction_lock_v1(
                p_positions, p_ack_pids, p_ack_groups, p_leases, p_lease_pids);
        end if;

        -- 8. Apply the acks.
        -- 8a. Try the shortcut if each completes a whole batch under its own lease.
        if cardinality(p_ack_pids) > 0
            and array_position(p_ack_ends, null) is null
            and '' <> all (p_ack_workers)
        then
            v_acks := queen.log_transaction_batches_v1(
                p_ack_pids, p_ack_groups, p_ack_workers, p_ack_ends, p_ack_counts);
        end if;
        -- 8b. Otherwise take the general path.
        if cardinality(p_ack_pids) > 0 and v_acks is null then
            for i in 1 .. cardinality(p_ack_pids) loop
                v_cursors[i] := (i, queen.scope_partition_v1(p_ack_pids[i]), p_ack_groups[i],
                                 p_ack_workers[i], p_ack_ends[i], p_ack_counts[i], p_ack_hashes[i],
                                 p_ack_statuses[i], p_errors -> (i - 1));
            end loop;
            for i in 1 .. coalesce(cardinality(p_dead_acks), 0) loop
                v_snapshots[i] := (p_dead_acks[i], p_dead_offsets[i], p_dead_ids[i], p_dead_txns[i],
                                   p_dead_payloads[i], p_dead_errors[i]);
            end loop;
            v_acks := queen.log_transaction_acks_v2(
                p_leases, v_cursors, v_snapshots, p_restores,
                p_only_acks => num_nonnulls(v_kv, v_timers, v_pushes, p_positions) = 0);
        end if;

        -- 9. Refuse if step 7 found a lost lease. Then set the positions.
        if not v_holds then
            raise exception 'requiredLeases: invalid or expired lease' using errcode = 'QT005';
        end if;
        if p_positions is not null then
            perform queen.positions_apply_v1(p_positions, p_leases);
        end if;

        -- 10. Check that the acks or positions have released the original of each postponement, and
        --     mark those timers in the outcome.
        if v_postponed is not null then
            perform queen.transaction_duplicates_refuse_v1(
                queen.transaction_repeats_check_v1(
                    v_postponed, p_timer_ids, p_ack_pids, p_ack_groups, p_members,
                    p_moves => p_positions is not null));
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
            from rows from (jsonb_array_elements(v_timers), unnest(p_timer_ids))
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
                                timer.hash, timer.blob))
                end
                order by timer.ord)
            into v_timers
            from rows from (
                jsonb_array_elements(v_timers), unnest(p_timer_queues), unnest(p_timer_keys),
                unnest(p_timer_hashes), unnest(p_timer_blobs))
                with ordinality as timer (result, queue, key, hash, blob, ord);
        end if;

        -- 12. Keep the jobs that wait under the unique keys from starting before the commit.
        if cardinality(p_key_ids) > 0 and not queen.job_keys_hold_v1(p_key_digests, p_key_ids) then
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
    exception when check_violation -- a key/value precondition has failed
        or sqlstate 'QT001' -- a duplicate
        or sqlstate 'QT002' -- a refused ack
        or sqlstate 'QT003' -- a dead letter needs its snapshot
        or sqlstate 'QT004' -- a position names an unknown queue
        or sqlstate 'QT005' -- a lost lease
        or sqlstate 'QT006' -- purged hashes must be restored
        or sqlstate 'QT007' -- maxSize
        or sqlstate 'QT008' -- the job of a unique key has started
        or sqlstate 'QT009' -- expectedOffset or expectedPartitionId
    then
        get stacked diagnostics state = returned_sqlstate,
            error = message_text,
            detail = pg_exception_detail;
        -- Note a late ack, so that a slow consumer can be told from one that crashes.
        if state = 'QT002' then
            perform queen.log_late_ack_v1(
                queen.scope_partition_v1(ack.id), ack.consumer_group,
                case when ack.worker = '' then p_leases else array[ack.worker] end)
            from unnest(p_ack_pids, p_ack_groups, p_ack_workers) as ack (id, consumer_group, worker)
            where ack.worker <> '' or p_leases <> '{}';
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
