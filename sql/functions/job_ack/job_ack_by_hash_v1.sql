-- job_ack_by_hash_v1: job_ack_v1 for one row, with the parameters and the answer of
-- log_ack_by_hash_v1.
--
-- It serves retries of ordered partitions.
-- Parameters: p_offset  NULL = the ids name no row
--             p_names   compared with the row's hash in place of p_hashes; NULL = those are
-- Tables, Locks: those of job_ack_v1
create or replace function queen.job_ack_by_hash_v1(
    p_partition_id uuid,
    p_offset bigint,
    p_group text,
    p_worker text,
    p_hashes bytea[],
    p_statuses text[],
    p_errors jsonb,
    p_names bytea[] default null
)
returns jsonb
language plpgsql
as $$
declare
    c_tokens constant text[] := array(
        select encode(item.key, 'hex')
        from unnest(queen.ack_keys_v1(p_hashes, queen.ack_given_v1(p_errors))) as item (key)
    );
    v_answer jsonb;
begin
    select case
        when bool_or(a.outcome = 'unknown') then '{"ok":false,"error":"consumer not found"}'
        when bool_or(a.outcome = 'invalid') then '{"ok":false,"error":"invalid or expired lease"}'
        else jsonb_build_object(
                'ok', true,
                'off', p_offset,
                'dlq', bool_or(a.outcome = 'dying'),
                'repeat', bool_or(a.outcome in ('repeat', 'dead')) and p_worker <> '',
                'leaseReleased', bool_or(
                    a.outcome in ('completed', 'dropped', 'postponed', 'repeat', 'dead', 'noop')),
                'noopHashes', coalesce(
                    jsonb_agg(c_tokens[a.ordinal]) filter (where a.outcome = 'noop'), '[]'),
                'staleHashes', coalesce(
                    jsonb_agg(c_tokens[a.ordinal]) filter (where a.outcome = 'stale'), '[]'),
                'unresolvedHashes', coalesce(
                    jsonb_agg(c_tokens[a.ordinal]) filter (where a.outcome = 'unresolved'), '[]'),
                'dlqHashes', coalesce(
                    jsonb_agg(c_tokens[a.ordinal]) filter (where a.outcome in ('dying', 'dead')),
                    '[]'))
    end
    into v_answer
    from queen.job_ack_v1(
        p_partition_id, p_group, p_worker,
        array_fill(p_offset, array[cardinality(p_hashes)]),
        coalesce(p_names, p_hashes), p_statuses,
        array(select p_errors ->> t from unnest(c_tokens) as t),
        array(
            select round(1000 * (p_errors -> 'delays' -> t)::numeric)::bigint
            from unnest(c_tokens) as t
        ),
        p_unstarted => array(
            select queen.ack_is_unstarted_v1(p_errors, u.token, u.status)
            from unnest(c_tokens, p_statuses) as u (token, status)
        )) as a;
    if v_answer -> 'staleHashes' <> '[]' then
        v_answer := v_answer
            || jsonb_strip_nulls(
                jsonb_build_object(
                    'warning', queen.nack_loss_warning_v1(
                        p_partition_id, p_group, array[p_offset], '{dlq}')));
    end if;
    return v_answer;
end
$$;
