-- transaction_ack_v1: log_ack_by_hash_v1 for one cursor of a transaction, which accepts fewer outcomes than a plain ack.
--
-- Parameters: that cursor's elements of those of log_transaction_acks_v1; p_place  its index; p_bytes  its hashes
-- Returns:    the answer of log_ack_by_hash_v1, which may be its gaps
-- Raises:     QT002, as of log_transaction_acks_v1
-- Tables, Locks: those of log_ack_by_hash_v1
create or replace function queen.transaction_ack_v1(p_place int, p_partition_id uuid, p_group text, p_worker text, p_bytes bytea,
                                                    p_statuses text, p_errors jsonb, p_names_leases boolean, p_restores boolean,
                                                    p_only_acks boolean)
returns jsonb
language plpgsql
as $$
declare
    v_hashes bytea[];
    v_answer jsonb;
    v_settled jsonb;
begin
    v_hashes := array(select substring(p_bytes from 16 * k.n + 1 for 16)
                      from generate_series(0, length(p_bytes) / 16 - 1) as k (n) order by k.n);
    v_answer := queen.log_ack_by_hash_v1(
        p_partition_id, p_group, p_worker, v_hashes,
        array(select queen.ack_status_word_v1(s.letter)
              from unnest(string_to_array(p_statuses, null)) with ordinality as s (letter, n) order by s.n),
        p_restores, p_errors);
    if v_answer ? 'gaps' then
        return v_answer;
    end if;
    if v_answer -> 'ok' <> 'true' or (v_answer -> 'repeat' = 'true' and (v_answer -> 'noopHashes' <> '[]' or not p_only_acks)) then
        perform queen.transaction_ack_refuse_v1(p_place, 'invalid');
    end if;
    if v_answer -> 'unresolvedHashes' <> '[]' then
        perform queen.transaction_ack_refuse_v1(p_place, 'unresolved', v_answer -> 'unresolvedHashes' -> 0);
    end if;
    v_settled := (v_answer -> 'noopHashes') || (v_answer -> 'staleHashes');
    if (p_worker <> '' or v_answer ? 'doubted') and v_settled <> '[]'
       and not (p_only_acks and v_answer -> 'staleHashes' = '[]') then
        perform queen.transaction_ack_refuse_v1(p_place, 'stale', v_settled -> 0);
    end if;
    if p_worker = '' and p_names_leases and jsonb_array_length(v_settled) < length(p_bytes) / 16 then
        perform queen.transaction_ack_refuse_v1(p_place, 'invalid');
    end if;
    return v_answer;
end
$$;
