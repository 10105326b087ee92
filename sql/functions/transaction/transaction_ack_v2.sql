-- transaction_ack_v2: log_ack_by_hash_v1 for one cursor of a transaction, which accepts fewer
-- outcomes than a plain ack.
--
-- Parameters: as of log_transaction_acks_v2
-- Returns:    the answer of log_ack_by_hash_v1, which may be its gaps
-- Raises:     QT002, as of log_transaction_acks_v2
-- Tables, Locks: those of log_ack_by_hash_v1
create or replace function queen.transaction_ack_v2(
    p_ack queen.cursor_acks, p_names_leases boolean, p_restores boolean, p_only_acks boolean
)
returns jsonb
language plpgsql
as $$
declare
    v_hashes bytea[];
    v_answer jsonb;
    v_settled jsonb;
begin
    v_hashes := array(
        select substring(p_ack.hashes from 16 * k.n + 1 for 16)
        from generate_series(0, length(p_ack.hashes) / 16 - 1) as k (n)
        order by k.n
    );
    v_answer := queen.log_ack_by_hash_v1(
        p_ack.partition_id, p_ack.consumer_group, p_ack.worker, v_hashes,
        array(
            select queen.ack_status_word_v1(s.letter)
            from unnest(string_to_array(p_ack.statuses, null)) with ordinality as s (letter, n)
            order by s.n
        ),
        p_restores, p_ack.errors, p_of_transaction => true);
    if v_answer ? 'gaps' then
        return v_answer;
    end if;
    if v_answer -> 'ok' <> 'true'
        or (v_answer -> 'repeat' = 'true' and (v_answer -> 'noopHashes' <> '[]' or not p_only_acks))
    then
        perform queen.transaction_ack_refuse_v1(p_ack.place, 'invalid');
    end if;
    if v_answer -> 'unresolvedHashes' <> '[]' then
        perform queen.transaction_ack_refuse_v1(
            p_ack.place, 'unresolved', v_answer -> 'unresolvedHashes' -> 0);
    end if;
    v_settled := (v_answer -> 'noopHashes') || (v_answer -> 'staleHashes');
    if (p_ack.worker <> '' or v_answer ? 'doubted')
        and v_settled <> '[]'
        and not (p_only_acks and v_answer -> 'staleHashes' = '[]')
    then
        perform queen.transaction_ack_refuse_v1(p_ack.place, 'stale', v_settled -> 0);
    end if;
    if p_ack.worker = ''
        and p_names_leases
        and jsonb_array_length(v_settled) < length(p_ack.hashes) / 16
    then
        perform queen.transaction_ack_refuse_v1(p_ack.place, 'invalid');
    end if;
    if v_answer ? 'redeliveredHashes' and not p_only_acks then -- its result would be stored twice
        perform queen.transaction_ack_refuse_v1(
            p_ack.place, 'redelivered', v_answer -> 'redeliveredHashes' -> 0);
    end if;
    return v_answer;
end
$$;
