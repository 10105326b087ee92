-- log_dlq_head_v1: files the dead letter that log_ack_by_hash_v1 handed over.
--
-- Parameters: p_worker   the lease id; '' = lease-less: the row must still record a batch, or the handover
--             p_off      the poison's offset
--             p_message_id, p_txn, p_payload  its snapshot; NULL when the frame cannot be read any more
--             p_error    the reason
-- Returns:    {"ok":true,"id"} or {"ok":false,"error"[,"filed"]}; filed: this very dead letter is what
--             released the row last, so a repeat after a lost answer knows that the first call did it
-- Algorithm:  files the row with the retry budget consumed, moves the cursor past the one frame (never
--             backwards), resets retry and attempt state, releases the lease. A second call finds no
--             lease and does nothing. A job or a retry is passed to job_dead_letters_v1.
-- Tables:     log_consumers (update), log_dlq, log_failures, log_passed_ranges (insert), log_segments (read)
-- Locks:      the log_consumers row FOR UPDATE
create or replace function queen.log_dlq_head_v1(p_partition_id uuid, p_group text, p_worker text,
                                                 p_off bigint, p_message_id uuid, p_txn bytea,
                                                 p_payload bytea, p_error text)
returns jsonb
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_row queen.log_consumers;
    v_id uuid;
    v_now timestamptz;
    v_first bigint;          -- the first open offset of the batch
    v_unheld boolean;        -- handed over by an ack without a lease
begin
    p_partition_id := queen.job_partition_v1(p_partition_id);
    select * into v_row from queen.log_consumers c
    where c.partition_id = p_partition_id and c.consumer_group = p_group
    order by c.generation desc limit 1 for update;
    if not found then
        return jsonb_build_object('ok', false, 'error', 'consumer not found');
    end if;
    v_now := clock_timestamp();
    v_unheld := p_worker = '' and v_row.handoff_from is not null and p_off > v_row.committed
                and p_off is not distinct from v_row.failed_offset and not queen.lease_is_live_v1(v_row, v_now);
    if queen.lease_is_retry_v1(v_row) and not v_unheld or queen.job_cursor_is_v1(p_partition_id, p_group) then
        select l.id into v_id from queen.job_dead_letters_v1(p_partition_id, p_group, p_worker, array[p_off], array[p_message_id],
                                                             array[p_txn], array[p_payload], array[p_error]) as l;
        return case when found then jsonb_build_object('ok', true, 'id', v_id)
                    else jsonb_build_object('ok', false, 'error', 'invalid or expired lease',
                                            'filed', queen.job_is_dead_v1(p_partition_id, p_group, p_off)) end;
    end if;
    if (p_off <= v_row.batch_end or v_unheld) is not true or p_off <= v_row.committed
       or (p_worker <> '' and not queen.lease_is_held_v1(v_row, p_worker, v_now)) then
        return jsonb_build_object('ok', false, 'error', 'invalid or expired lease',
                                  'filed', coalesce((v_row.released_signal = 'dlq'
                                                     or v_row.released_signal = 'job' and queen.job_is_dead_v1(p_partition_id, p_group, p_off))
                                                    and v_row.released_offset = p_off
                                                    and coalesce(v_row.released_worker, '') = p_worker, false));
    end if;
    v_first := greatest(v_row.committed + 1, v_row.attempt_offset);
    if p_off > v_first and not v_row.lease_conflated and queen.lease_is_live_v1(v_row, v_now) then
        perform queen.log_passed_range_add_v1(
            p_partition_id, p_group, v_row.worker_id, v_row.lease_expires_at, v_first, p_off - 1,
            '', v_row.attempt_offset, v_row.batch_end);
    end if;
    v_id := queen.dlq_insert_v1(v_row, p_off, p_error, v_row.batch_retry_count, p_message_id, p_txn, p_payload);
    v_row.batch_end := greatest(coalesce(v_row.batch_end, v_row.released_end), p_off);
    update queen.log_consumers c
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at, committed,
         batch_retry_count, attempt_offset, attempt_count, total_consumed, released_worker, released_from, released_end,
         released_upto, released_signal, released_offset, released_leased_at, released_head)
        = (select * from queen.cursor_released_v1(v_row, v_now, p_worker, coalesce(c.handoff_from, c.committed + 1),
                                                  p_off, 1, 'dlq', p_off)),
        last_change = nextval('queen.log_cursor_changes'),
        completed = c.completed + queen.cursor_completes_v1(v_row, p_off - 1),
        last_error = queen.nack_error_v1(c.last_error, p_off),
        shelved = queen.log_unshelve_v1(row(c.*))
    where c.partition_id = p_partition_id and c.consumer_group = p_group and c.generation = v_row.generation;
    return jsonb_build_object('ok', true, 'id', v_id);
end
$$;
