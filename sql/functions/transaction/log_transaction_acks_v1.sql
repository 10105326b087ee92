-- log_transaction_acks_v1: the acks of a transaction, all of them or an exception.
--
-- Parameters: p_leases   lease ids that the request names; empty = it names none
--             one element per cursor, aligned, each (partition, group) once:
--             p_pids, p_groups
--             p_workers  the lease id that the acks themselves carry; '' = none
--             p_ends, p_counts  of a batch that the caller recognised as acked whole: its end and its
--                        messages; NULL = not recognised. Only a hint.
--             p_hashes   16 bytes per ack; p_statuses  a letter per ack: c(ompleted), f(ailed), r(etry), d(lq)
--             p_dead_*   snapshots of dead letters, aligned: place of the cursor in these arrays (1-based),
--                        offset, message id, transaction id, payload (NULL: not readable any more), reason
--             p_restores as of log_ack_by_hash_v1
--             p_only_acks  the transaction does nothing else, so it may be repeated like a plain ack
--             p_errors   per cursor, as of log_ack_by_hash_v1, with the results of jobs in base64 under "results"; NULL = there is neither
-- Returns:    per cursor, in order: {"queue","released":bool,"dlq":[hex]}; NULL when there are none
-- Raises:     QT002 "<text>" with {"ack":place from 0[,"hash":hex]} as DETAIL: an ack that the contract
--             refuses; QT003 with [{"ack","off","hash"}] as DETAIL: dead letters whose snapshot was not given;
--             QT006 with the gaps of log_ack_by_hash_v1 as DETAIL
-- Algorithm:  tries log_transaction_batches_v1. Otherwise it locks all cursors; then resolves the lease of each.
--             Under a lease, every message must still be open or in log_passed, so that a step commits once.
--             A request that names leases may ack a cursor that none
--             of them holds only for settled messages (of an autoAck pop), and only if it has lost no lease.
--             Recognised batches go through log_ack_multi_v1 at once, the rest
--             through log_ack_by_hash_v1 one by one; log_dlq_head_v1 files what that hands over. Jobs go through job_transaction_acks_v1.
-- Tables:     log_consumers (update), log_dlq, log_failures (insert), log_passed, log_passed_ranges,
--             queues, log_partitions, log_txns, log_segments (read)
-- Locks, in order: log_consumers FOR UPDATE ascending by (partition_id, consumer_group), of a job only for a nack;
--             then log_jobs.
create or replace function queen.log_transaction_acks_v1(p_leases text[], p_pids uuid[], p_groups text[],
                                                         p_workers text[], p_ends bigint[], p_counts int[],
                                                         p_hashes bytea[], p_statuses text[],
                                                         p_dead_acks int[], p_dead_offsets bigint[],
                                                         p_dead_ids uuid[], p_dead_txns bytea[],
                                                         p_dead_payloads bytea[], p_dead_errors text[],
                                                         p_restores boolean default false,
                                                         p_only_acks boolean default false, p_errors jsonb default null)
returns jsonb
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set enable_hashjoin = off
set enable_mergejoin = off
set enable_memoize = off
set plan_cache_mode = force_generic_plan
set jit = off
as $$
declare
    v_count constant int := coalesce(cardinality(p_pids), 0);
    v_now timestamptz;
    v_cursors queen.log_consumers[]; -- this and the next two: see transaction_cursors_v1
    v_named boolean[];
    v_repeats boolean[];
    v_workers text[];       -- this and the next: see transaction_leases_v1
    v_whole int[];
    v_passes boolean;       -- an ack may have passed messages that it does not name
    v_answer jsonb;
    v_released boolean[];   -- by place, as is the next
    v_dead jsonb[];
    v_missing jsonb := '[]';
    v_gaps jsonb[];
    v_jobs boolean[];       -- by place
    v_job record;
    v_result jsonb;
begin
    if (cardinality(p_groups), cardinality(p_workers), cardinality(p_ends), cardinality(p_counts),
        cardinality(p_hashes), cardinality(p_statuses))
       is distinct from (v_count, v_count, v_count, v_count, v_count, v_count)
       or (cardinality(p_dead_offsets), cardinality(p_dead_ids), cardinality(p_dead_txns),
           cardinality(p_dead_payloads), cardinality(p_dead_errors))
       is distinct from (cardinality(p_dead_acks), cardinality(p_dead_acks), cardinality(p_dead_acks),
                         cardinality(p_dead_acks), cardinality(p_dead_acks)) then
        raise exception 'QTXN misaligned arrays' using errcode = 'QT000';
    end if;
    if v_count = 0 then
        return null;
    end if;
    if array_position(p_ends, null) is null and '' <> all (p_workers) then
        v_result := queen.log_transaction_batches_v1(p_pids, p_groups, p_workers, p_ends, p_counts);
        if v_result is not null then
            return v_result;
        end if;
    end if;
    for i in 1 .. v_count loop
        p_pids[i] := queen.scope_partition_v1(p_pids[i]);
        v_jobs[i] := queen.job_offset_v1(p_pids[i]) is not null;
    end loop;

    select * into v_cursors, v_named, v_repeats from queen.transaction_cursors_v1(p_leases, p_pids, p_groups, p_statuses, v_jobs, p_only_acks);
    v_now := clock_timestamp();
    v_released := array_fill(false, array[v_count]);
    v_dead := array_fill('[]'::jsonb, array[v_count]);

    for v_job in
        select * from queen.job_transaction_acks_v1(p_leases, p_pids, p_groups, p_workers, p_hashes, p_statuses, p_errors, p_only_acks, p_dead_acks,
                                                    p_dead_offsets, p_dead_ids, p_dead_txns, p_dead_payloads, p_dead_errors)
        where true = any (v_jobs)
    loop
        v_released[v_job.place] := v_job.released;
        v_dead[v_job.place] := v_job.dead;
        if v_job.missing is not null then
            v_missing := v_missing || v_job.missing;
        end if;
    end loop;

    if false = any (v_jobs) then
        select * into p_hashes, p_statuses, p_ends
        from queen.transaction_passed_v1(p_leases, p_pids, p_groups, p_workers, p_restores, p_hashes, p_statuses, p_ends);
    end if;

    select * into v_workers, v_whole
    from queen.transaction_leases_v1(p_leases, p_pids, p_groups, p_workers, p_ends, p_statuses, v_jobs, v_cursors, v_named, v_repeats, v_now);
    if v_whole <> '{}' then
        perform queen.transaction_whole_v1(v_whole, p_pids, p_groups, v_workers, p_ends, p_counts);
        for i in 1 .. cardinality(v_whole) loop
            v_released[v_whole[i]] := true;
        end loop;
    end if;

    for i in 1 .. v_count loop
        continue when v_released[i] or v_workers[i] is null;
        v_answer := queen.transaction_ack_v1(i, p_pids[i], p_groups[i], v_workers[i], p_hashes[i], p_statuses[i], p_errors -> (i - 1),
                                             cardinality(p_leases) > 0, p_restores, p_only_acks);
        if v_answer ? 'gaps' then
            v_gaps := v_gaps || (v_answer -> 'gaps' -> 0);
            continue;
        end if;
        v_passes := v_passes or (v_answer ->> 'off')::bigint > (v_cursors[i]).committed + 1;
        v_released[i] := v_answer -> 'leaseReleased' = 'true' or v_answer -> 'dlq' = 'true';
        v_dead[i] := v_answer -> 'dlqHashes';
        if v_answer ? 'letters' then
            v_missing := v_missing || queen.transaction_letters_v1(i, p_pids[i], p_groups[i], v_workers[i], v_answer -> 'letters', p_dead_acks,
                                                                   p_dead_offsets, p_dead_ids, p_dead_txns, p_dead_payloads, p_dead_errors);
        elsif v_answer -> 'dlq' = 'true' then
            v_missing := v_missing || queen.transaction_head_v1(i, p_pids[i], p_groups[i], v_workers[i], v_answer, p_dead_acks,
                                                                p_dead_offsets, p_dead_ids, p_dead_txns, p_dead_payloads, p_dead_errors);
        end if;
    end loop;
    if v_gaps is not null then
        raise exception 'purged hashes' using errcode = 'QT006', detail = to_jsonb(v_gaps)::text;
    end if;
    if v_missing <> '[]' then
        raise exception 'dead letters without a snapshot' using errcode = 'QT003', detail = v_missing::text;
    end if;
    if v_passes then    -- now, because retention may delete the messages before their steps arrive
        perform queen.log_passed_collect_v1(v_workers, p_pids, p_groups, false);
    end if;

    select jsonb_agg(jsonb_build_object('queue', coalesce(q.name, ''), 'released', v_released[u.ord], 'dlq', v_dead[u.ord])
                     order by u.ord)
    into v_result
    from unnest(p_pids) with ordinality as u (pid, ord)
    left join lateral queen.log_queue_of_v1(queen.job_partition_v1(u.pid)) as q on true;
    return v_result;
end
$$;
