-- dlq_move_v2: replays a dead letter to the end of a partition and deletes it. An earlier copy of
-- its message may serve it instead.
--
-- Parameters: p_segments .. p_retry  as of log_push_multi_v1: one segment with the message under
--                 its new transaction id, dlq:<p_id>. The partition '' asks for dlq_retry_v1.
--             p_id, p_message_id  the letter, and the id of its copy
-- Returns:    result  moved; duplicate (the id is in the dedup window, and the letter stays); gone
--                 (no such letter)
--             off     of the message, or of the one that is there
--             letter_id, message_id  identify an earlier copy
--             The copy of a job in a flow is held (dlq_hold_v1), so off is that of the
--             original.
-- Raises:     as dlq_new_ids_check_v1, unless the segment names another queue
-- Algorithm:  the letter is locked last, as by the deletion of a queue. If it turns out to be gone,
--             the push is undone.
--             A repeated call finds its message under its request id. Copies are shared only within
--             the letter's own partition, and a receipt answers one call.
-- Tables:     log_dlq, dlq_receipts (delete), log_txns (read); those of log_push_multi_v1 and
--             dlq_copies_add_v1
-- Locks, in order: those of log_push_multi_v1, the letter or its receipt, those of
--             dlq_copies_add_v1
create or replace function queen.dlq_move_v2(
    p_segments queen.segments,
    p_blobs bytea[],
    p_request_id uuid,
    p_retry boolean,
    p_id uuid,
    p_message_id uuid,
    out result text,
    out off bigint,
    out letter_id uuid,
    out message_id uuid
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_queue constant text := p_segments.queues[1];
    c_partition constant text := p_segments.partitions[1];
    c_hash constant bytea := p_segments.hashes[1];
    c_blob constant bytea := p_blobs[1];
    c_digest constant bytea := queen.push_digest_v1('Default', 'dlq:' || p_id);
    c_queued constant int := 1; -- statuses of log_push_multi_v1
    c_duplicate constant int := 2;
    v_target constant uuid := (
        select part.id
        from queen.queues, queen.log_partition_named_v1(queues.id, c_partition) as part
        where queues.name = c_queue
    );
    v_origin bigint; -- NULL if the dead letter is not in the target partition
    v_push queen.push_result;
begin
    -- 1. Answer a repeated call whose first try has left a held replay.
    if p_retry then
        select 'moved', flow_jobs.replay_offset
        into result, off
        from queen.flow_jobs
        where flow_jobs.message_id = (
                  select timer.message_id
                  from queen.log_timers_pushed_v1(c_queue, c_hash) as timer
                  where timer.push_digest = c_digest
                  union all
                  select receipt.message_id
                  from queen.push_receipt_v1(c_queue, c_digest, now()) as receipt
                  limit 1
              );
        if found then
            perform queen.await_standby_v1();
            return;
        end if;
    end if;

    -- 2. Hand over a replay for the failed group alone.
    if c_partition = '' then
        select *
        into result, off
        from queen.dlq_retry_v1(p_id, c_queue, c_hash, c_blob, p_retry);
        return;
    end if;

    -- 3. If the letter returns to its own queue, check that it may get a new id.
    perform queen.dlq_new_ids_check_v1(array[p_id])
    where (select letter.queue_id from queen.log_dlq letter where letter.id = p_id)
              = (select queues.id from queen.queues where queues.name = c_queue);

    -- 4. Hold the copy of a job that must wait for its flow.
    if c_partition = queen.job_partition_name_v1() and queen.dlq_flows_lock_v1(array[p_id]) then
        select 'moved', letter."offset"
        into result, off
        from queen.log_dlq letter
        where letter.id = p_id
        for update;
        if found and queen.dlq_is_held_v1(p_id, p_for_group => false) then
            perform queen.dlq_hold_v1(
                p_id, c_hash, c_blob, p_for_group => false, p_queue => c_queue);
            return;
        end if;
    end if;

    -- 5. Look for an earlier copy that the letter's group has yet to consume. If there is one,
    --    only delete the letter.
    select queen.dlq_origin_v1(v_target, letter."offset"),
           queen.dlq_pending_copy_v1(v_target, letter.consumer_group, letter."offset")
    into v_origin, off
    from queen.log_dlq letter
    where letter.id = p_id and letter.partition_id is not distinct from v_target;
    if queen.dlq_delete_v1(case when off is not null then array[p_id] end, 'replayed') = 0 then
        -- 6. Otherwise push a copy, and then delete the letter. QD404 undoes the push.
        begin
            if exists (select from queen.log_dlq letter where letter.id = p_id) then
                select *
                into v_push
                from queen.log_push_multi_v1(p_segments, p_blobs, p_request_id, p_retry => false);
            end if;
            -- If the letter is gone by now, the duplicate is the copy of another replay.
            if v_push.status = c_duplicate
                and exists (select from queen.log_dlq letter where letter.id = p_id)
            then
                select 'duplicate', v_push.dup_offset[1] into result, off;
                return;
            elsif queen.dlq_delete_v1(
                    case when v_push.status = c_queued then array[p_id] end, 'replayed') = 0
            then
                raise sqlstate 'QD404';
            end if;
            off := v_push.base_offset;
        exception when sqlstate 'QD404' then
            -- The letter is gone. A repeated call looks for the copy that its first try stored.
            perform queen.await_standby_v1();
            select stored.found
            into off
            from queen.queues
            cross join lateral queen.log_partition_named_v1(queues.id, c_partition) as part
            cross join lateral queen.log_txn_find_v1(
                part.id, array[c_hash], part.txns_start, p_to => null, p_since => null) as stored
            join queen.log_txns
                on log_txns.partition_id = part.id and log_txns.base_offset = stored.found
            where p_retry and queues.name = c_queue and log_txns.request_id = p_request_id;
        end;

        -- 7. Record a copy in the letter's own partition, so that other letters can share it.
        result := case when off is null then 'gone' else 'moved' end;
        if off is not null then
            perform queen.dlq_copies_add_v1(
                array[(v_target, off, v_origin, p_id, p_message_id)::queen.dlq_copies])
            where v_origin is not null;
            return;
        end if;

        -- 8. A letter that is gone may have a receipt, which names the copy that served it.
        delete from queen.dlq_receipts receipt
        where receipt.id = p_id and receipt.partition_id = v_target
        returning receipt.copy_offset
        into off;
        if not found then
            return;
        end if;
    end if;

    -- 9. Answer with the ids of the earlier copy.
    result := 'moved';
    select dlq_copies.letter_id, dlq_copies.message_id
    into letter_id, message_id
    from queen.dlq_copies
    where dlq_copies.partition_id = v_target and dlq_copies."offset" = off;
end
$$;
