-- kv_expiry_text_v1: the member `expiresAt` in the result of an applied write, with its comma.
--
-- Returns:    '' unless the write is a put or putIfAbsent with ttlSeconds, outside a transaction
create or replace function queen.kv_expiry_text_v1(
    p_op jsonb, p_now timestamptz, p_in_transaction boolean
)
returns text
language sql stable
as $$
    select case
        when not p_in_transaction
            and p_op ->> 'op' in ('put', 'putIfAbsent')
            and jsonb_typeof(p_op -> 'ttlSeconds') = 'number'
            then ',"expiresAt":'
                || queen.time_text_v1(
                    p_now + make_interval(secs => (p_op ->> 'ttlSeconds')::float8))
        else ''
    end;
$$;
