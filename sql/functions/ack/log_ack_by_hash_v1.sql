-- log_ack_by_hash_v1: the authoritative ack: statuses of transaction hashes against one cursor.
--
-- Parameters: p_partition_id, p_group  the cursor
--             p_worker   lease id; '' = lease-less: the lease is not validated
--             p_hashes   16-byte hashes; p_statuses: completed, failed, retry, dlq; aligned
--             p_restores the caller can restore purged hashes; otherwise their ids are unresolved
--             p_errors   the error texts of the nacks, by hash in hex; under "", the one for a nack without its own.
--                        "delays" has their delaySeconds in the same way.
-- Returns:    {"ok":false,"gaps"}: nothing has changed; restore these (log_restore_read_v1) and call again.
--             {"ok":false,"error"} or {"ok":true,"leaseReleased","dlq","off","acked","repeat",
--             "noopHashes","staleHashes","unresolvedHashes","dlqHashes"[,"dropped"][,"conflated"][,"doubted"]}; the lists hold
--             32-digit hex tokens. dlq:true keeps the lease and hands the poison at "off" to the
--             caller, who files it with log_dlq_head_v1. "letters" (job_dying_v1) are to be filed with job_dead_letters_v1.
-- Algorithm:  log_ack_resolve_v1 finds the messages: within a live lease's batch, else anywhere above the
--             cursor. The lowest failed/retry/dlq clamps the cursor below itself. A
--             signal counts only when a batch is recorded on the row (also an expired one) and holds it.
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
                                                    p_restores boolean default false, p_errors jsonb default null)
returns jsonb
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
set plan_cache_mode = force_generic_plan
as $$
declare
    c_error_length constant int := 500; -- characters; every claim copies the cursor's row
    v_row queen.log_consumers;
    v_now timestamptz;
    v_repeat boolean := false;
    v_same boolean;
    v_high bigint;           -- NULL = no upper end
    v_cursor bigint;         -- what counts as committed for this call
    v_gap jsonb;
    v_signal text;
    v_off bigint;            -- of the signal
    v_max_ok bigint;
    v_named bigint;
    v_offsets bigint[];
    v_later jsonb;
    v_delay interval;        -- that the signal asks for
    v_passed bigint;         -- the last offset that this call completes
    v_new bigint;
    v_lists jsonb;
    v_dead jsonb;
    v_queue queen.queues;    -- read only for a nack
    v_pause interval := '0';
    v_limit int;
    v_dlq_on boolean;
    v_error text;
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
        return jsonb_build_object('ok', false, 'error', 'consumer not found');
    end if;
    if queen.lease_is_retry_v1(v_row) or v_row.released_signal = 'job' then
        v_off := queen.job_retry_acked_v1(v_row, p_worker, p_hashes);
        if v_off is not null then
            return queen.job_ack_by_hash_v1(p_partition_id, v_off, p_group, p_worker, p_hashes, p_statuses, p_errors);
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
            return jsonb_build_object('ok', false, 'error', 'invalid or expired lease');
        end if;
        v_cursor := v_row.released_from - 1;
    end if;

    v_high := case when v_repeat then v_row.released_end when queen.lease_is_live_v1(v_row, v_now) then v_row.batch_end end;
    select r.signal, r.signal_offset, r.upto, r.lists, r.dead, r.gap, r.named, r.offsets
    into v_signal, v_off, v_max_ok, v_lists, v_dead, v_gap, v_named, v_offsets
    from queen.log_ack_resolve_v1(v_row, v_cursor + 1, v_high, p_worker <> '', p_hashes, p_statuses) as r;
    if v_gap is not null and p_restores then
        return jsonb_build_object('ok', false, 'gaps', jsonb_build_array(v_gap));
    end if;

    if v_repeat then
        -- The same in effect: the same signal at the same offset, the same position reached.
        v_same := case
            when v_row.released_signal is null then v_signal is null and (
                v_max_ok = v_row.released_upto or (v_max_ok is not null and v_row.lease_conflated))
            when v_off is distinct from v_row.released_offset then false
            when v_row.released_signal = 'aside' then v_signal is not null
            when v_row.released_signal = 'dlq' then v_signal in ('failed', 'dlq')
            when v_row.released_signal = 'dropped' then v_signal = 'failed'
            else v_signal = v_row.released_signal and coalesce(v_max_ok, v_cursor) = v_row.released_upto
        end;
        if v_same is not true then
            return jsonb_build_object('ok', false, 'error', 'invalid or expired lease');
        end if;
        return jsonb_build_object('ok', true, 'leaseReleased', true, 'dlq', false, 'acked', 0, 'repeat', true,
                                  'dlqHashes', case when v_row.released_signal = 'dlq' then v_dead else '[]' end)
               || case when v_row.lease_conflated and v_row.released_signal is null
                       then jsonb_build_object('conflated', v_row.released_upto - v_row.released_from)
                       else '{}' end
               || v_lists
               || jsonb_strip_nulls(jsonb_build_object(
                      'letters', case when v_row.jobs_floor is not null then queen.job_dying_v1(p_partition_id, p_worker) end));
    end if;

    v_new := coalesce(v_max_ok, case when v_signal is null then v_row.committed else v_cursor end);
    if v_row.lease_conflated and v_signal is null and v_max_ok is not null and p_worker <> '' then
        v_new := v_row.batch_end;
    end if;
    v_result := jsonb_build_object('ok', true, 'leaseReleased', false, 'dlq', false, 'off', v_new,
                                   'acked', v_new - v_row.committed, 'repeat', false, 'dlqHashes', '[]'::jsonb)
                || v_lists;
    if v_signal is not null and (v_row.batch_end is null or v_off > v_row.batch_end) then
        v_signal := null;    -- nothing is leased there: it changes nothing
    end if;
    if (v_row.sizing).renew_at < v_now and (v_signal is not null or v_new > v_row.committed) then
        perform queen.log_renew_acked_v1(array[p_partition_id], array[p_group], array[v_row.worker_id]);
    end if;
    if v_signal is not null then
        select * into v_queue from queen.log_queue_of_v1(p_partition_id);
        v_delay := make_interval(secs => (p_errors -> 'delays' -> (v_dead ->> 0))::float8);
    end if;
    -- A host of 0.4.0 cannot file the dead letters of rows, so its nacks are retried in order.
    if v_queue.retry_mode = 'later' and queen.host_knows_jobs_v1() and not v_row.lease_conflated then
        v_later := queen.log_ack_later_v1(v_row, v_queue, v_cursor + 1, p_worker, p_hashes, p_statuses, v_offsets, p_errors, v_now);
        if v_later is not null then
            return v_result || '{"leaseReleased":true}' || v_later;
        end if;
    end if;
    if v_signal in ('failed', 'dlq') then
        v_limit := v_queue.retry_limit;
        v_dlq_on := v_queue.dead_letter_queue or v_queue.dlq_after_max_retries;
        v_row.batch_retry_count := queen.retry_budget_used_v1(v_queue, v_row, v_off);
        v_row.failed_offset := v_off;
    end if;

    v_passed := case when v_signal = 'failed' and v_row.batch_retry_count >= v_limit and not v_dlq_on then v_off - 1 else v_new end;
    if v_passed - v_cursor > v_named and not v_row.lease_conflated and queen.lease_is_live_v1(v_row, v_now) then
        perform queen.log_passed_range_add_v1(p_partition_id, p_group, v_row.worker_id, v_row.lease_expires_at, v_cursor + 1,
                                              v_passed, (select string_agg(h, '') from unnest(p_hashes) as h));
    end if;

    if v_signal = 'dlq' or (v_signal = 'failed' and v_row.batch_retry_count >= v_limit and v_dlq_on) then
        update queen.log_consumers c
        set committed = v_new, total_consumed = c.total_consumed + v_new - v_row.committed,
            handoff_from = v_cursor + 1, batch_retry_count = v_row.batch_retry_count
        where c.partition_id = p_partition_id and c.consumer_group = p_group and c.generation = v_row.generation;
        return v_result || jsonb_build_object('dlq', true, 'off', v_off, 'dlqHashes', v_dead);
    end if;

    if v_signal = 'failed' and v_row.batch_retry_count >= v_limit then
        v_new := v_off;
        v_signal := 'dropped';
        insert into queen.log_failures values (p_partition_id);
        v_result := v_result || jsonb_build_object('dropped', true, 'off', v_off);
    elsif v_signal = 'failed' then
        if v_off < (select p.log_start from queen.log_partition_v1(p_partition_id) as p) then
            v_row.batch_retry_count := 0;    -- retention has deleted the message, so no retry follows
        else
            v_row.batch_retry_count := v_row.batch_retry_count + 1;
            v_pause := coalesce(v_delay, queen.retry_pause_v1(v_queue, v_row.batch_retry_count));
        end if;
    elsif v_signal = 'retry' then
        v_pause := coalesce(case when v_off >= (select p.log_start from queen.log_partition_v1(p_partition_id) as p) then v_delay end, '0');
    elsif v_signal is null and v_new >= v_row.batch_end then
        if v_row.lease_conflated then
            v_result := v_result || jsonb_build_object('conflated', v_new - v_row.committed - 1);
        end if;
    elsif v_signal is null then
        -- Without a lease: the budget and the pause end once the cursor has passed what they were for.
        update queen.log_consumers c
        set committed = v_new, total_consumed = c.total_consumed + v_new - v_row.committed,
            batch_retry_count = case when v_row.batch_end is null and v_new >= v_row.released_end then 0
                                     else c.batch_retry_count end,
            released_at = case when v_new >= queen.cursor_paused_for_v1(c) and c.released_at > v_now then v_now else c.released_at end,
            last_change = case when v_new >= queen.cursor_paused_for_v1(c) and c.released_at > v_now and c.worker_id is null
                               then nextval('queen.log_cursor_changes') else c.last_change end,
            generation = greatest(c.generation, c.total_consumed / 32)
        where c.partition_id = p_partition_id and c.consumer_group = p_group and c.generation = v_row.generation
          and v_new > c.committed;
        return v_result;
    end if;
    v_error := case when v_signal is not null then coalesce(p_errors ->> (v_dead ->> 0), p_errors ->> '') end;
    if v_error is not null then
        v_row.last_error := row(v_off, v_now, left(v_error, c_error_length));
    end if;
    update queen.log_consumers c
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at, committed,
         batch_retry_count, attempt_offset, attempt_count, total_consumed, released_worker, released_from, released_end,
         released_upto, released_signal, released_offset)
        = (select * from queen.cursor_released_v1(v_row, v_now + v_pause, p_worker, v_cursor + 1, v_new,
                                                  v_new - v_row.committed, v_signal, v_off)),
        last_change = nextval('queen.log_cursor_changes'),
        released_pauses = case when v_signal in ('failed', 'retry') then v_pause > interval '0' else c.released_pauses end,
        failed_offset = v_row.failed_offset, last_error = queen.nack_error_v1(v_row.last_error, v_new)
    where c.partition_id = p_partition_id and c.consumer_group = p_group and c.generation = v_row.generation;
    return v_result || jsonb_build_object('leaseReleased', true);
end
$$;
