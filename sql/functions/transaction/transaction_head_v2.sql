-- transaction_head_v2: files the dead letter at the head of a cursor.
--
-- Parameters: p_answer  of log_ack_by_hash_v1
-- Returns:    as transaction_letters_v2
-- Raises:     QT002, as of log_transaction_acks_v2
-- Tables, Locks: those of log_dlq_head_v1
create or replace function queen.transaction_head_v2(
    p_ack queen.cursor_acks, p_answer jsonb, p_snapshots queen.letter_snapshot[]
)
returns jsonb
language plpgsql
as $$
declare
    c_offset constant bigint := p_answer ->> 'off';
    v_dead queen.letter_snapshot := p_snapshots[(
        select n
        from generate_series(1, cardinality(p_snapshots)) as n -- unnest would copy every payload
        where p_snapshots[n].place = p_ack.place and p_snapshots[n].offset = c_offset
        limit 1
    )];
begin
    if v_dead.place is null then
        return jsonb_build_array(
            jsonb_build_object(
                'ack', p_ack.place - 1,
                'off', p_answer -> 'off',
                'hash', p_answer -> 'dlqHashes' -> 0));
    elsif queen.log_dlq_head_v1(
            p_ack.partition_id, p_ack.consumer_group, p_ack.worker, v_dead.offset,
            v_dead.message_id, v_dead.txn, v_dead.payload, v_dead.error) -> 'ok' <> 'true'
    then
        perform queen.transaction_ack_refuse_v1(p_ack.place, 'invalid');
    end if;
    return '[]';
end
$$;
