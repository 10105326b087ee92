-- log_transaction_acks_v2: the acks of a transaction, all of them or an exception.
--
-- Parameters: p_leases   lease ids that the request names; empty = it names none
--             p_acks     by place, each (partition, group) once
--             p_restores as of log_ack_by_hash_v1
--             p_only_acks  the transaction does nothing else, so it may be repeated like a plain
--                 ack
-- Returns:    per cursor, in order:
--             {"queue","released":bool,"dlq":[hex][,"redelivered":[hex]][,"warning"][,"misplaced"]}
-- Raises:     QT002 "<text>" with {"ack":place from 0[,"hash":hex][,"redelivered":true]} as
--             DETAIL: a refused ack;
--             QT003 with [{"ack","off","hash"}] as DETAIL: dead letters without a snapshot;
--             QT006 with the gaps of log_ack_by_hash_v1 as DETAIL
-- Algorithm:  it locks all cursors; then resolves the lease of each.
--             Under a lease, every message must still be open or in log_passed, so that a step
--             commits once.
--             A request that names leases may ack a cursor that none of them holds only for settled
--             messages (of an autoAck pop), and only if it has lost no lease.
--             Whole batches go through log_ack_multi_v1 at once, the rest through
--             log_ack_by_hash_v1 one by one; transaction_head_v2 files what that hands over.
--             Jobs go through job_transaction_acks_v2.
-- Tables:     log_consumers (update), log_dlq, log_failures (insert), log_passed,
--             log_passed_ranges, queues, log_partitions, log_txns, log_segments (read)
-- Locks, in order: log_consumers FOR UPDATE ascending by (partition_id, consumer_group), of a job
--             only for a nack; then log_jobs.
create or replace function queen.log_transaction_acks_v2(
    p_leases text[],
    p_acks queen.cursor_acks[],
    p_snapshots queen.letter_snapshot[],
    p_restores boolean,
    p_only_acks boolean
)
returns jsonb
language plpgsql
as $$
declare
    v_count constant int := cardinality(p_acks);
    v_ack queen.cursor_acks;
    v_now timestamptz;
    v_cursors queen.log_consumers[]; -- this and the next two: see transaction_cursors_v2
    v_named boolean[];
    v_repeats boolean[];
    v_workers text[]; -- this and the next: see transaction_leases_v2
    v_whole int[];
    v_passes boolean; -- an ack may have passed messages that it does not name
    v_answer jsonb;
    v_released boolean[]; -- by place, as is the next
    v_dead jsonb[];
    v_notes jsonb[]; -- by place: the optional members of the result
    v_missing jsonb := '[]';
    v_gaps jsonb[];
    v_jobs boolean[]; -- by place
    v_job record;
    v_result jsonb;
begin
    -- 1. Note which acks name a job.
    for i in 1 .. v_count loop
        v_jobs[i] := queen.job_offset_v1(p_acks[i].partition_id) is not null;
    end loop;

    -- 2. Lock the cursors.
    select *
    into v_cursors, v_named, v_repeats
    from queen.transaction_cursors_v2(p_leases, p_acks, v_jobs, p_only_acks);
    v_now := clock_timestamp();
    v_released := array_fill(false, array[v_count]);
    v_dead := array_fill('[]'::jsonb, array[v_count]);

    -- 3. Ack the jobs.
    for v_job in
        select *
        from queen.job_transaction_acks_v2(p_leases, p_acks, p_snapshots, p_only_acks)
        where true = any (v_jobs)
    loop
        v_released[v_job.place] := v_job.released;
        v_dead[v_job.place] := v_job.dead;
        if v_job.missing is not null then
            v_missing := v_missing || v_job.missing;
        end if;
    end loop;

    -- 4. Settle the acks of messages that an earlier ack of their lease has passed.
    if false = any (v_jobs) then
        p_acks := queen.transaction_passed_v2(p_leases, p_restores, p_acks);
    end if;

    -- 5. Resolve each cursor's lease, and ack the whole batches in one call.
    select *
    into v_workers, v_whole
    from queen.transaction_leases_v2(
        p_leases, p_acks, v_jobs, v_cursors, v_named, v_repeats, v_now);
    if v_whole <> '{}' then
        perform queen.transaction_ack_refuse_v1(v_whole[acked.ordinal], 'invalid')
        from (
                 select array_agg(p_acks[place].partition_id) as ids,
                        array_agg(p_acks[place].consumer_group) as groups,
                        array_agg(v_cursors[place].batch_end) as ends,
                        array_agg(v_workers[place]) as workers,
                        array_agg(
                            coalesce(p_acks[place].batch_count, length(p_acks[place].statuses))
                        ) as counts
                 from unnest(v_whole) as place
             ) as batches,
             queen.log_ack_multi_v1(
                 batches.ids, batches.groups, batches.ends, batches.workers,
                 batches.counts) as acked
        where not acked.ok
        order by acked.ordinal;
        for i in 1 .. cardinality(v_whole) loop
            v_released[v_whole[i]] := true;
        end loop;
    end if;

    -- 6. Ack the remaining cursors by hash, one at a time, and file their dead letters.
    for i in 1 .. v_count loop
        continue when v_released[i] or v_workers[i] is null;
        v_ack := p_acks[i];
        v_ack.worker := v_workers[i];
        v_answer := queen.transaction_ack_v2(
            v_ack, cardinality(p_leases) > 0, p_restores, p_only_acks);
        if v_answer ? 'gaps' then
            v_gaps := v_gaps || (v_answer -> 'gaps' -> 0);
            continue;
        end if;
        v_passes := v_passes
            or (v_answer ->> 'off')::bigint > (v_cursors[i]).committed + 1
            or v_answer ? 'behind';
        v_released[i] := v_answer -> 'leaseReleased' = 'true' or v_answer -> 'dlq' = 'true';
        v_dead[i] := v_answer -> 'dlqHashes';
        if v_answer ?| '{redeliveredHashes,warning,misplaced}' then
            v_notes[i] := jsonb_strip_nulls(
                jsonb_build_object(
                    'redelivered', v_answer -> 'redeliveredHashes',
                    'warning', v_answer -> 'warning',
                    'misplaced', v_answer -> 'misplaced'));
        end if;
        if v_answer ? 'letters' then
            v_missing := v_missing
                || queen.transaction_letters_v2(
                    i, v_ack.partition_id, v_ack.consumer_group, v_ack.worker,
                    v_answer -> 'letters', p_snapshots);
        elsif v_answer -> 'dlq' = 'true' or v_answer ? 'behind' then
            v_missing := v_missing || queen.transaction_head_v2(v_ack, v_answer, p_snapshots);
        end if;
    end loop;

    -- 7. Ask the caller for all purged hashes at once, or else for all missing snapshots.
    if v_gaps is not null then
        raise exception 'purged hashes' using errcode = 'QT006', detail = to_jsonb(v_gaps)::text;
    end if;
    if v_missing <> '[]' then
        raise exception 'dead letters without a snapshot'
            using errcode = 'QT003', detail = v_missing::text;
    end if;

    -- 8. Record the hashes of passed messages now, because retention may delete the messages before
    --    their steps arrive.
    if v_passes then
        perform queen.log_passed_collect_v1(
            v_workers, array_agg(ack.partition_id), array_agg(ack.consumer_group),
            p_restores => false)
        from unnest(p_acks) as ack;
    end if;

    -- 9. Build the result of each cursor.
    select jsonb_agg(
        jsonb_build_object(
            'queue', coalesce(queue.name, ''),
            'released', v_released[ack.place],
            'dlq', v_dead[ack.place]) || coalesce(v_notes[ack.place], '{}')
        order by ack.place)
    into v_result
    from unnest(p_acks) as ack (place, partition_id)
    left join lateral queen.log_queue_of_v1(queen.job_partition_v1(ack.partition_id)) as queue
        on true;
    return v_result;
end
$$;
