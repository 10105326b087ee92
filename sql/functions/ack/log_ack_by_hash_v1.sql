-- log_ack_by_hash_v1: the authoritative ack: statuses of transaction hashes against one cursor.
--
-- Parameters: p_partition_id, p_group  the cursor
--             p_worker   lease id; '' = lease-less: the lease is not validated
--             p_hashes   16-byte hashes; p_statuses: completed, failed, retry, dlq; aligned
--             p_restores the caller can restore purged hashes; otherwise their ids are unresolved
--             p_errors   the error texts of the nacks, by token; under "", the one for a nack without its own.
--                        "delays" has their delaySeconds in the same way, and "unstarted" has true for those with that field.
--                        "offsets" has those of the items (ack_given_v1).
--             p_of_transaction  the acks behind a message that leaves count too. The caller applies "behind" (ack_behind_v1).
-- Returns:    {"ok":false,"gaps"}: nothing has changed; restore these (log_restore_read_v1) and call again.
--             {"ok":false,"error"} or {"ok":true,"leaseReleased","dlq","off","acked","repeat",
--             "noopHashes","staleHashes","unresolvedHashes","dlqHashes"[,"dropped"][,"conflated"][,"doubted"]
--             [,"redeliveredHashes"][,"misplaced"]}. Either may have a "warning" for the client. The lists hold
--             tokens (ack_key_v1). dlq:true keeps the lease and hands the poison at "off" to the
--             caller, who files it with log_dlq_head_v1. "letters" (job_dying_v1) are to be filed with job_dead_letters_v1.
-- Algorithm:  log_ack_resolve_v1 finds the messages: within a live lease's batch, else anywhere above the
--             cursor. The lowest failed/retry/dlq clamps the cursor below itself.
--             If no live lease holds that message, ack_unheld_v1 has the rules.
--             The nack of an earlier call can clamp it too: see ack_first_skipped_v1.
--             A completed message of a conflated lease stands for the whole batch ("conflated": how many
--             others); without the lease's id only its newest one does.
--             A repeat of the call that released the lease is decided against the span and the cursor
--             of that time; if it comes to the same signal and position it is answered as the first
--             time and changes nothing, else it is one with a stale lease.
--             The ack of a job or a retry is passed to job_ack_by_hash_v1.
-- Tables:     log_consumers (update), log_failures, log_passed_ranges (insert), log_partitions, queues, those of log_ack_resolve_v1 (read)
-- Locks:      the log_consumers row FOR UPDATE; before it those of log_cursors_ensure_v1, if it is not made yet;
--             after it those of log_renew_acked_v1
create or replace function queen.log_ack_by_hash_v1(p_partition_id uuid, p_group text, p_worker text,
                                                    p_hashes bytea[], p_statuses text[],
                                                    p_restores boolean default false, p_errors jsonb default null,
                                                    p_of_transaction boolean default false)
returns jsonb
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_given constant bigint[] := queen.ack_given_v1(p_errors);
    c_keys constant bytea[] := queen.ack_keys_v1(p_hashes, c_given);
    v_row queen.log_consumers;
    v_now timestamptz;
    v_repeat boolean := false;
    v_high bigint;           -- NULL = no upper end
    v_cursor bigint;         -- what counts as committed for this call
    v_gap jsonb;
    v_signal text;
    v_off bigint;            -- of the signal
    v_max_ok bigint;
    v_skipped bigint;
    v_named bigint;
    v_offsets bigint[];
    v_names bytea[];
    v_later jsonb;
    v_behind jsonb;
    v_unheld record;
    v_new bigint;
    v_lists jsonb;
    v_dead jsonb;
    v_queue queen.queues;    -- read only for a nack
    v_result jsonb;
begin
    if cardinality(p_hashes) is distinct from cardinality(p_statuses) then
        raise exception 'QACK misaligned arrays' using errcode = '22023';
    end if;
    if queen.job_partition_is_v1(p_partition_id)
       and (queen.job_offset_v1(p_partition_id) is not null or queen.job_cursor_is_v1(p_partition_id, p_group)) then
        return queen.job_ack_by_hash_v1(queen.job_partition_v1(p_partition_id), queen.job_offset_v1(p_partition_id), p_group, p_worker,
                                        p_hashes, p_statuses, p_errors);
    end if;
    select * into v_row from queen.log_consumers c
    where c.partition_id = p_partition_id and c.consumer_group = p_group
    order by c.generation desc limit 1 for update;
    if not found and p_worker = '' then
        perform queen.log_cursors_ensure_v1(array[p_partition_id], array[p_group]);
        select * into v_row from queen.log_cursors_lock_v1(array[p_partition_id], array[p_group]);
    end if;
    if v_row.partition_id is null then
        return queen.ack_refusal_v1('consumer not found', p_partition_id, p_group, p_worker);
    end if;
    if p_worker = '' and v_row.set_aside is not null then
        perform queen.set_aside_pass_v1(array[p_partition_id], array[p_group]);
        select * into v_row from queen.log_cursor_v1(p_partition_id, p_group);
    end if;
    if p_worker = '' and v_row.batch_end is null and v_row.total_consumed = 0 then
        perform queen.queue_size_forget_absent_v1(p_partition_id, p_group);
    end if;
    if queen.lease_is_retry_v1(v_row) or v_row.released_signal = 'job' then
        v_result := queen.ack_retry_v1(v_row, p_worker, p_hashes, p_statuses, p_restores, p_errors);
        if v_result is not null then
            return v_result;
        end if;
    end if;
    v_now := clock_timestamp();
    -- Retention may have deleted messages between the cursor and the batch.
    v_cursor := case when v_row.batch_end is null or v_row.lease_conflated then v_row.committed
                     else greatest(v_row.committed, v_row.attempt_offset - 1) end;
    if p_worker <> '' and not queen.lease_is_held_v1(v_row, p_worker, v_now) then
        v_repeat := v_row.released_worker = p_worker;
        if v_repeat is not true then
            perform queen.log_late_ack_v1(p_partition_id, p_group, array[p_worker]);
            return queen.ack_refusal_v1('invalid or expired lease', p_partition_id, p_group, p_worker);
        end if;
        v_cursor := v_row.released_from - 1;
    end if;

    v_high := case when v_repeat then v_row.released_end when queen.lease_is_live_v1(v_row, v_now) then v_row.batch_end end;
    select r.signal, r.signal_offset, r.upto, r.lists, r.dead, r.gap, r.named, r.offsets, r.names
    into v_signal, v_off, v_max_ok, v_lists, v_dead, v_gap, v_named, v_offsets, v_names
    from queen.log_ack_resolve_v1(v_row, v_cursor + 1, v_high, p_worker <> '', p_hashes, p_statuses, c_given) as r;
    if v_gap is not null and p_restores then
        return jsonb_build_object('ok', false, 'gaps', jsonb_build_array(v_gap));
    end if;

    if v_signal is not null then
        select * into v_queue from queen.log_queue_of_v1(p_partition_id);
    end if;

    if v_repeat then
        v_lists := v_lists || queen.ack_redelivered_v1(c_keys, p_statuses, v_offsets, v_row.released_upto);
        -- Add the dead letters of ack_behind_v1.
        if p_of_transaction and v_row.released_signal = 'dlq' and (queen.options_in_force_v1(v_queue, p_group)).retry_mode is distinct from 'later' then
            v_dead := to_jsonb(array(
                select encode(item.key, 'hex') from unnest(c_keys, p_statuses, v_offsets) as item (key, status, off)
                where item.off <= v_row.released_upto
                  and (item.status = 'dlq'
                       or item.status = 'failed' and (v_queue.dead_letter_queue or v_queue.dlq_after_max_retries))));
        end if;
        v_result := queen.ack_repeat_v1(v_row, p_worker, v_cursor, v_signal, v_off, v_max_ok, v_lists, v_dead);
        return case when c_given is null then v_result else queen.ack_letters_named_v1(v_result, c_keys, p_statuses, v_offsets) end;
    end if;

    if p_worker = '' and v_row.released_signal is not null and v_max_ok is not null then
        v_skipped := queen.ack_first_skipped_v1(v_row, v_cursor + 1, v_max_ok, v_names);
    end if;
    if v_skipped is not null then
        v_signal := null; -- it lies behind that message
        v_max_ok := (select max(place) from unnest(v_offsets) as place where place < v_skipped);
        v_lists := v_lists
            || queen.ack_redelivered_v1(c_keys, p_statuses, v_offsets, v_skipped - 1)
            || jsonb_build_object(
                'warning',
                'an ack without a leaseId was not counted, because a nack has ended its batch, '
                'and an earlier message is still open. Both are delivered again');
    end if;

    v_new := coalesce(v_max_ok, case when v_signal is null then v_row.committed else v_cursor end);
    if v_row.lease_conflated and v_signal is null and v_max_ok is not null and p_worker <> '' then
        v_new := v_row.batch_end;
    end if;
    v_result := jsonb_build_object('ok', true, 'leaseReleased', false, 'dlq', false, 'off', v_new,
                                   'acked', v_new - v_row.committed, 'repeat', false, 'dlqHashes', '[]'::jsonb)
                || v_lists;
    if (v_row.sizing).renew_at < v_now and (v_signal is not null or v_new > v_row.committed) then
        perform queen.log_renew_acked_v1(array[p_partition_id], array[p_group], array[v_row.worker_id]);
    end if;
    if v_signal is null then
        return queen.ack_in_order_v2(v_row, v_queue, p_worker, v_names, p_errors, v_cursor, v_new, (v_signal, v_off, v_dead, v_named), v_now, v_result);
    end if;

    if p_worker = '' and not queen.lease_is_live_v1(v_row, v_now) then
        v_unheld := queen.ack_unheld_v1(v_row, v_queue, (v_signal, v_off, v_dead, v_named), v_new, v_offsets, p_errors, v_now);
        v_row := v_unheld.cursor;
        v_signal := v_unheld.status;
        p_errors := v_unheld.errors;
        v_result := v_result || jsonb_strip_nulls(jsonb_build_object('warning', v_unheld.warning));
    end if;
    if (queen.options_in_force_v1(v_queue, p_group)).retry_mode = 'later' and not v_row.lease_conflated then
        v_later := queen.log_ack_later_v1(v_row, v_queue, v_cursor + 1, p_worker, p_hashes, p_statuses, v_offsets, p_errors, v_now, v_names);
    end if;
    if v_later is not null then
        v_result := v_result || '{"leaseReleased":true}' || v_later;
        v_result := v_result || jsonb_strip_nulls(jsonb_build_object(
            'warning', queen.nack_loss_warning_v1(p_partition_id, p_group, v_offsets, p_statuses)));
        if c_given is not null then
            v_result := queen.ack_letters_named_v1(v_result, c_keys, p_statuses, v_offsets);
        end if;
    else
        v_result := queen.ack_in_order_v2(v_row, v_queue, p_worker, v_names, p_errors, v_cursor, v_new, (v_signal, v_off, v_dead, v_named), v_now, v_result);
        if p_of_transaction and (v_result -> 'dlq' = 'true' or v_result ? 'dropped') and not v_row.lease_conflated then
            v_behind := queen.ack_behind_v1(v_row, v_queue, v_off, c_keys, p_statuses, v_offsets, v_names, v_now);
        end if;
    end if;
    if v_behind is not null then
        v_result := v_result || jsonb_build_object(
            'behind', v_behind,
            'dlqHashes', (v_result -> 'dlqHashes') || jsonb_path_query_array(v_behind, '$.letters[*].hash'));
    end if;
    return v_result || queen.ack_redelivered_v1(c_keys, p_statuses, v_offsets, coalesce(v_behind ->> 'upto', v_result ->> 'off')::bigint);
end
$$;
