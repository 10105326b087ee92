-- transaction_head_v1: files the dead letter at the head of a cursor.
--
-- Parameters: as of transaction_letters_v1; p_answer  of log_ack_by_hash_v1
-- Returns:    as transaction_letters_v1
-- Raises:     QT002, as of log_transaction_acks_v1
-- Tables, Locks: those of log_dlq_head_v1
create or replace function queen.transaction_head_v1(p_place int, p_partition_id uuid, p_group text, p_worker text, p_answer jsonb,
                                                     p_dead_acks int[], p_dead_offsets bigint[], p_dead_ids uuid[], p_dead_txns bytea[],
                                                     p_dead_payloads bytea[], p_dead_errors text[])
returns jsonb
language plpgsql
as $$
declare
    v_at int;
begin
    select d.at::int into v_at
    from unnest(p_dead_acks, p_dead_offsets) with ordinality as d (ack, off, at)
    where d.ack = p_place and d.off = (p_answer ->> 'off')::bigint;
    if not found then
        return jsonb_build_array(jsonb_build_object('ack', p_place - 1, 'off', p_answer -> 'off', 'hash', p_answer -> 'dlqHashes' -> 0));
    elsif queen.log_dlq_head_v1(p_partition_id, p_group, p_worker, p_dead_offsets[v_at],
                                p_dead_ids[v_at], p_dead_txns[v_at], p_dead_payloads[v_at],
                                p_dead_errors[v_at]) -> 'ok' <> 'true' then
        perform queen.transaction_ack_refuse_v1(p_place, 'invalid');
    end if;
    return '[]';
end
$$;
