-- ack_given_v1: the offsets that the items of an ack give, aligned with them; NULL = none does.
--
-- Parameters: p_errors  as of log_ack_by_hash_v1
create or replace function queen.ack_given_v1(p_errors jsonb)
returns bigint[]
language sql stable
as $$
    select (p_errors ->> 'offsets')::bigint[];
$$;
