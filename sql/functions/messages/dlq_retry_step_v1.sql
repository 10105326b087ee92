-- dlq_retry_step_v1: dlq_replay_step_v2 with onlyFailedGroup: each dead letter becomes a retry of its group, due at once.
--
-- Parameters: aligned: the dead letters, and their copies as segments of one message
-- Returns:    false if one of the dead letters is gone; the caller then plans again
-- Tables:     log_dlq (delete); those of dlq_retry_target_v1 and retry_schedule_v1
-- Locks:      the log_dlq rows ascending by id
create or replace function queen.dlq_retry_step_v1(p_ids uuid[], p_message_ids uuid[], p_txns bytea[],
                                                   p_counts int[], p_hashes bytea[], p_blobs bytea[])
returns boolean
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_letters bigint;
begin
    perform from queen.log_dlq d where d.id = any (p_ids) order by d.id for update;
    get diagnostics v_letters = row_count;
    if v_letters < cardinality(p_counts) then
        return false;
    end if;
    perform queen.retry_schedule_v1(t.queue, t.group_id, t.partition, t.origin, clock_timestamp(), u.txn, u.message_id, u.hash, u.blob)
    from unnest(p_ids, p_message_ids, p_txns, p_hashes, p_blobs) as u (id, message_id, txn, hash, blob),
         queen.dlq_retry_target_v1(u.id) as t;
    delete from queen.log_dlq d where d.id = any (p_ids);
    return true;
end
$$;
