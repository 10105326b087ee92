-- transaction_diagnose_v1: after a rollback, a cause that would stop every delivery, with its cure.
--
-- Parameters: p_duplicate  the reason was a duplicate push; otherwise a refused ack
--             the others are fields of acks_part
-- Returns:    a text for the client; NULL = there is no such cause
-- Tables, Locks: those of duplicate_step_note_v1, ack_group_warning_v1 and nack_loss_warning_v1
create or replace function queen.transaction_diagnose_v1(
    p_duplicate boolean, p_leases text[], p_ids uuid[], p_groups text[], p_hashes bytea[]
)
returns text
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_text text;
    v_partition_id uuid;
    v_offset bigint;
begin
    for i in 1 .. cardinality(p_ids) loop
        if not p_duplicate then
            -- The ack of a job or a retry is refused once its row is deleted.
            v_partition_id := queen.job_partition_v1(queen.scope_partition_v1(p_ids[i]));
            v_offset := coalesce(
                queen.job_offset_v1(p_ids[i]),
                (
                    select queen.job_retry_acked_v1(reader, reader.worker_id, '{}')
                    from queen.log_cursor_v1(v_partition_id, p_groups[i]) as reader
                    where reader.worker_id = any (p_leases)
                ));
            v_text := coalesce(
                queen.ack_group_warning_v1(p_ids[i], p_groups[i], p_leases),
                queen.nack_loss_warning_v1(v_partition_id, p_groups[i], array[v_offset], '{dlq}'));
            exit when v_text is not null;
        elsif queen.duplicate_step_note_v1(
                queen.scope_partition_v1(p_ids[i]), p_groups[i],
                array(
                    select substr(p_hashes[i], start, 16)
                    from generate_series(1, length(p_hashes[i]), 16) as start
                ),
                p_leases)
        then
            v_text :=
                'the acked message is still open, so its next delivery will fail in the same '
                'way. If an earlier delivery has stored this result, as before a seek, ack '
                'the message without the push. Otherwise push with a new transactionId';
        end if;
    end loop;
    return v_text;
end
$$;
