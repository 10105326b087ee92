-- dlq_move_v2: replays a dead letter with dlq_move_v1, unless an earlier copy of its message serves it.
--
-- Parameters: as for dlq_move_v1; p_message_id is that of the message in p_blob. p_partition '' asks for dlq_retry_v1.
-- Returns:    result and off as dlq_move_v1 does. letter_id and message_id are set if nothing was pushed,
--             and identify the earlier copy.
-- Algorithm:  copies are shared only within the dead letter's own partition. A receipt answers one call.
-- Tables:     log_dlq, dlq_receipts (delete); those of dlq_move_v1 and dlq_copies_add_v1
-- Locks, in order: those of dlq_move_v1 and dlq_copies_add_v1; without a push, the dead letter or its receipt
create or replace function queen.dlq_move_v2(p_id uuid, p_queue text, p_partition text, p_hash bytea, p_blob bytea,
                                             p_request_id uuid, p_retry boolean,
                                             p_verified bigint[], p_verified_from bigint[], p_verified_ids uuid[],
                                             p_verified_at timestamptz[], p_unverified_at timestamptz[],
                                             p_suspect_segments int[], p_suspect_items int[], p_suspect_counts int[],
                                             p_suspect_offsets bigint[], p_message_id uuid,
                                             out result text, out off bigint, out letter_id uuid, out message_id uuid)
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_target constant uuid := (select p.id from queen.queues q, queen.log_partition_named_v1(q.id, p_partition) as p
                               where q.name = p_queue);
    v_origin bigint; -- NULL if the dead letter is not in the target partition
begin
    if p_partition = '' then
        select * into result, off from queen.dlq_retry_v1(p_id, p_queue, p_hash, p_blob, p_retry);
        return;
    end if;
    select queen.dlq_origin_v1(v_target, d."offset"), queen.dlq_pending_copy_v1(v_target, d.consumer_group, d."offset")
    into v_origin, off
    from queen.log_dlq d where d.id = p_id and d.partition_id is not distinct from v_target;
    if queen.dlq_delete_v1(case when off is not null then array[p_id] end, 'replayed') = 0 then
        select * into result, off
        from queen.dlq_move_v1(p_id, p_queue, p_partition, p_hash, p_blob, p_request_id, p_retry,
                               p_verified, p_verified_from, p_verified_ids, p_verified_at, p_unverified_at,
                               p_suspect_segments, p_suspect_items, p_suspect_counts, p_suspect_offsets);
        if result = 'moved' and v_origin is not null then
            perform queen.dlq_copies_add_v1(array[(v_target, off, v_origin, p_id, p_message_id)::queen.dlq_copies]);
        end if;
        if result <> 'gone' then
            return;
        end if;
        delete from queen.dlq_receipts r where r.id = p_id and r.partition_id = v_target
        returning r.copy_offset into off;
        if not found then
            return;
        end if;
    end if;
    result := 'moved';
    select c.letter_id, c.message_id into letter_id, message_id
    from queen.dlq_copies c where c.partition_id = v_target and c."offset" = off;
end
$$;
