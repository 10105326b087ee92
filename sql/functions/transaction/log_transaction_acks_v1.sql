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
--             p_errors   per cursor, as of log_ack_by_hash_v1; NULL = there is no nack
-- Returns:    per cursor, in order: {"queue","released":bool,"dlq":[hex]}; NULL when there are none
-- Raises:     QT002 "<text>" with {"ack":place from 0[,"hash":hex]} as DETAIL: an ack that the contract
--             refuses; QT003 with [{"ack","off","hash"}] as DETAIL: dead letters whose snapshot was not given;
--             QT006 with the gaps of log_ack_by_hash_v1 as DETAIL
-- Algorithm:  tries log_transaction_batches_v1. Otherwise it locks all cursors; then resolves the lease of each: its own; else, when the request names
--             leases, the row's live holder if it is among them; else none. Under a lease, every message must
--             still be open or in log_passed, so that a step commits once.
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
    v_cursors queen.log_consumers[]; -- by place, as they were when they were locked
    v_cursor queen.log_consumers;
    v_locked record;
    v_named boolean[];      -- by place: its holder, live or not, is one of p_leases
    v_repeats boolean[];    -- by place: this call may repeat the last one of a named lease
    v_whole int[] := '{}';  -- places of recognised batches
    v_workers text[] := '{}';
    v_settled jsonb;
    v_passed record;
    v_rest record;
    v_bytes bytea;
    v_hashes bytea[];
    v_passes boolean;       -- an ack may have passed messages that it does not name
    v_answer jsonb;
    v_refused int;
    v_released boolean[];
    v_dead jsonb[];
    v_at int;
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

    v_named := array_replace(v_jobs, false, null);
    for v_locked in
        select u.ord, row(c.*)::queen.log_consumers as cursor, (c.worker_id in (select unnest(p_leases))) is true as named,
               p_only_acks and c.released_worker in (select unnest(p_leases)) as repeats
        from (select queen.job_partition_v1(x.id) as pid, x.consumer_group, x.ord
              from unnest(p_pids, p_groups, p_statuses) with ordinality as x (id, consumer_group, statuses, ord)
              where not v_jobs[x.ord] or x.statuses ~ '[^c]'
              order by pid, x.consumer_group) as u
        cross join lateral (select * from queen.log_consumers x
                            where x.partition_id = u.pid and x.consumer_group = u.consumer_group
                            order by x.generation desc limit 1 for update) as c
    loop
        v_cursors[v_locked.ord] := v_locked.cursor;
        v_named[v_locked.ord] := v_locked.named;
        v_repeats[v_locked.ord] := v_locked.repeats;
    end loop;
    v_now := clock_timestamp();
    v_refused := array_position(v_named, null);
    if v_refused is not null then
        perform queen.transaction_ack_refuse_v1(v_refused, 'unknown');
    end if;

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

    perform queen.log_passed_collect_v1(p_leases || p_workers, p_pids, p_groups, p_restores) where false = any (v_jobs);
    for v_passed in
        select u.ord::int as place, k as passed
        from queen.log_passed k
        join unnest(p_pids, p_groups, p_workers) with ordinality as u (pid, consumer_group, worker, ord)
            on u.pid = k.partition_id and u.consumer_group = k.consumer_group and u.worker in ('', k.worker_id)
        where k.worker_id = any (p_leases || p_workers) and k.hashes <> '{}' and false = any (v_jobs)
    loop
        v_at := v_passed.place;
        select * into v_rest from queen.log_passed_take_v1(v_passed.passed, p_hashes[v_at], p_statuses[v_at]);
        p_hashes[v_at] := v_rest.p_hashes;
        p_statuses[v_at] := v_rest.p_statuses;
        p_ends[v_at] := null;
    end loop;

    for i in 1 .. v_count loop
        continue when v_jobs[i];
        v_cursor := v_cursors[i];
        v_workers[i] := case
            when p_statuses[i] = '' then null -- all of its acks were in log_passed
            when p_workers[i] <> '' then p_workers[i]
            when v_named[i] and queen.lease_is_live_v1(v_cursor, v_now) then v_cursor.worker_id
            else '' end;
        v_released[i] := false;
        v_dead[i] := '[]';
        if v_workers[i] <> '' and not queen.lease_is_held_v1(v_cursor, v_workers[i], v_now) then
            perform queen.transaction_ack_refuse_v1(i, 'invalid');
        end if;
        if v_workers[i] <> '' and p_ends[i] = v_cursor.batch_end and v_cursor.committed < v_cursor.attempt_offset then
            v_whole := v_whole || i;
            v_released[i] := true;
        end if;
        if v_workers[i] = '' and v_repeats[i] then
            v_workers[i] := v_cursor.released_worker;
        end if;
    end loop;
    if cardinality(p_leases) > 0 and '' = any (v_workers) and queen.transaction_lease_lost_v1(p_leases, p_pids, p_groups, 0) then
        perform queen.transaction_ack_refuse_v1(array_position(v_workers, ''), 'invalid');
    end if;

    if v_whole <> '{}' then
        select min(m.ordinal) into v_refused
        from queen.log_ack_multi_v1(array(select p_pids[w] from unnest(v_whole) as w),
                                    array(select p_groups[w] from unnest(v_whole) as w),
                                    array(select p_ends[w] from unnest(v_whole) as w),
                                    array(select v_workers[w] from unnest(v_whole) as w),
                                    array(select p_counts[w] from unnest(v_whole) as w)) as m
        where not m.ok;
        if v_refused is not null then
            perform queen.transaction_ack_refuse_v1(v_whole[v_refused], 'invalid');
        end if;
    end if;

    for i in 1 .. v_count loop
        continue when v_released[i] or v_workers[i] is null;
        v_bytes := p_hashes[i];
        v_hashes := array(select substring(v_bytes from 16 * k.n + 1 for 16)
                          from generate_series(0, length(v_bytes) / 16 - 1) as k (n) order by k.n);
        v_answer := queen.log_ack_by_hash_v1(
            p_pids[i], p_groups[i], v_workers[i], v_hashes,
            array(select queen.ack_status_word_v1(s.letter)
                  from unnest(string_to_array(p_statuses[i], null)) with ordinality as s (letter, n) order by s.n),
            p_restores, p_errors -> (i - 1));
        if v_answer ? 'gaps' then
            v_gaps := v_gaps || (v_answer -> 'gaps' -> 0);
            continue;
        end if;
        if v_answer -> 'ok' <> 'true' or (v_answer -> 'repeat' = 'true' and (v_answer -> 'noopHashes' <> '[]' or not p_only_acks)) then
            perform queen.transaction_ack_refuse_v1(i, 'invalid');
        end if;
        if v_answer -> 'unresolvedHashes' <> '[]' then
            perform queen.transaction_ack_refuse_v1(i, 'unresolved', v_answer -> 'unresolvedHashes' -> 0);
        end if;
        v_settled := (v_answer -> 'noopHashes') || (v_answer -> 'staleHashes');
        if (v_workers[i] <> '' or v_answer ? 'doubted') and v_settled <> '[]'
           and not (p_only_acks and v_answer -> 'staleHashes' = '[]') then
            perform queen.transaction_ack_refuse_v1(i, 'stale', v_settled -> 0);
        end if;
        if v_workers[i] = '' and cardinality(p_leases) > 0 and jsonb_array_length(v_settled) < length(v_bytes) / 16 then
            perform queen.transaction_ack_refuse_v1(i, 'invalid');
        end if;
        v_passes := v_passes or (v_answer ->> 'off')::bigint > (v_cursors[i]).committed + 1;
        v_released[i] := v_answer -> 'leaseReleased' = 'true' or v_answer -> 'dlq' = 'true';
        v_dead[i] := v_answer -> 'dlqHashes';
        if v_answer ? 'letters' then
            v_missing := v_missing || queen.transaction_letters_v1(i, p_pids[i], p_groups[i], v_workers[i], v_answer -> 'letters', p_dead_acks,
                                                                   p_dead_offsets, p_dead_ids, p_dead_txns, p_dead_payloads, p_dead_errors);
        elsif v_answer -> 'dlq' = 'true' then
            select d.at::int into v_at
            from unnest(p_dead_acks, p_dead_offsets) with ordinality as d (ack, off, at)
            where d.ack = i and d.off = (v_answer ->> 'off')::bigint;
            if not found then
                v_missing := v_missing || jsonb_build_object('ack', i - 1, 'off', v_answer -> 'off',
                                                             'hash', v_dead[i] -> 0);
            elsif queen.log_dlq_head_v1(p_pids[i], p_groups[i], v_workers[i], p_dead_offsets[v_at],
                                        p_dead_ids[v_at], p_dead_txns[v_at], p_dead_payloads[v_at],
                                        p_dead_errors[v_at]) -> 'ok' <> 'true' then
                perform queen.transaction_ack_refuse_v1(i, 'invalid');
            end if;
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
