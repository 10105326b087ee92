-- ack_letters_named_v1: gives each of an answer's "letters" the token of the nack that caused it.
--
-- Parameters: p_answer  of log_ack_by_hash_v1, where job_dying_v1 has named them by their hashes
--             p_keys, p_statuses, p_offsets  aligned, as of log_ack_resolve_v1
create or replace function queen.ack_letters_named_v1(
    p_answer jsonb, p_keys bytea[], p_statuses text[], p_offsets bigint[]
)
returns jsonb
language plpgsql stable
as $$
declare
    v_tokens jsonb; -- by offset
begin
    if not p_answer ? 'letters' then
        return p_answer;
    end if;
    select jsonb_object_agg(item.off, encode(item.key, 'hex') order by item.status = 'dlq')
    into v_tokens
    from unnest(p_keys, p_statuses, p_offsets) as item (key, status, off)
    where item.off is not null and item.status in ('failed', 'dlq');
    return p_answer || (
        select jsonb_build_object(
            'letters', jsonb_agg(
                jsonb_build_object('off', letter.off, 'hash', named.token) order by letter.off),
            'dlqHashes', jsonb_agg(named.token order by letter.off))
        from jsonb_to_recordset(p_answer -> 'letters') as letter (off bigint, hash text),
             coalesce(v_tokens ->> letter.off::text, letter.hash) as named (token)
    );
end
$$;
