-- dlq_move_v1: replays a dead letter: its message goes to the end of a partition, the row goes away.
--
-- Parameters: p_id                  the row
--             p_queue, p_partition  where to; created when missing
--             p_hash, p_blob        of the message under its new transaction id, dlq:<row id>
--             p_verified .. p_suspect_offsets  what the caller vouches for, as for log_push_multi_v1
--             p_request_id, p_retry  of this call; p_retry: an earlier try may have committed
-- Returns:    result: moved; duplicate (the id is in the dedup window: nothing written, row kept);
--             gone (no such row: nothing written). off: of the message, or of the one that is there
-- Algorithm:  push, then delete the row; when the row turns out to be gone, the push is undone. The row
--             is locked last, as whoever deletes a queue locks its partitions before its dead letters.
--             A repeated call finds its message under its request id.
-- Tables:     log_dlq (delete), log_txns (read); those of log_push_multi_v1 or dlq_retry_v1
-- Locks, in order: those of log_push_multi_v1, the log_dlq row
create or replace function queen.dlq_move_v1(p_id uuid, p_queue text, p_partition text, p_hash bytea, p_blob bytea,
                                             p_request_id uuid, p_retry boolean,
                                             p_verified bigint[] default null, p_verified_from bigint[] default null,
                                             p_verified_ids uuid[] default null,
                                             p_verified_at timestamptz[] default null,
                                             p_unverified_at timestamptz[] default null,
                                             p_suspect_segments int[] default null,
                                             p_suspect_items int[] default null, p_suspect_counts int[] default null,
                                             p_suspect_offsets bigint[] default null)
returns table (result text, off bigint)
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
#variable_conflict use_column
declare
    v_push record;
    v_gone boolean := not exists (select 1 from queen.log_dlq d where d.id = p_id);
begin
    -- A host of 0.4.0 has read this target of onlyFailedGroup before the migration. Every group would receive the copy there.
    if not queen.host_knows_jobs_v1()
       and starts_with(p_partition, (select '__RETRY_' || queen.log_group_id_v1(d.queue_id, d.consumer_group) || '__'
                                     from queen.log_dlq d where d.id = p_id)) then
        return query select * from queen.dlq_retry_v1(p_id, p_queue, p_hash, p_blob, p_retry);
        return;
    end if;
    if not v_gone then
        begin
            select * into v_push
            from queen.log_push_multi_v1(array[p_queue], array[p_partition], array[1], array[p_hash],
                                         coalesce(p_verified, array[-1::bigint]), array[p_blob], p_request_id,
                                         false, p_verified_from, p_verified_ids, p_verified_at, p_unverified_at,
                                         p_suspect_segments, p_suspect_items, p_suspect_counts, p_suspect_offsets);
            if v_push.status = 2 then
                -- Another replay of the row may just have stored it.
                v_gone := not exists (select 1 from queen.log_dlq d where d.id = p_id);
                if not v_gone then
                    return query select 'duplicate', v_push.dup_offset[1];
                    return;
                end if;
            else
                if queen.dlq_delete_v1(array[p_id], 'replayed') > 0 then
                    return query select 'moved', v_push.base_offset;
                    return;
                end if;
                raise exception 'gone' using errcode = 'QD404';
            end if;
        exception when sqlstate 'QD404' then
            v_gone := true;
        end;
    end if;
    perform queen.await_standby_v1();
    if p_retry then
        return query
        select 'moved', f.found
        from queen.queues q
        cross join lateral queen.log_partition_named_v1(q.id, p_partition) as p
        cross join lateral queen.log_txn_find_v1(p.id, array[p_hash], p.txns_start, null, null) as f
        join queen.log_txns t on t.partition_id = p.id and t.base_offset = f.found
        where q.name = p_queue and t.request_id = p_request_id;
        if found then
            return;
        end if;
    end if;
    return query select 'gone', null::bigint;
end
$$;
