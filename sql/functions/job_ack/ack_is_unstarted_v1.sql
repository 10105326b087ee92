-- ack_is_unstarted_v1: whether an item of an ack gives its message back unstarted. Never NULL.
--
-- Parameters: p_errors  as of log_ack_by_hash_v1; p_token  the item's hash in hex
--             p_status  the item's own, because another item may have the same hash
create or replace function queen.ack_is_unstarted_v1(p_errors jsonb, p_token text, p_status text)
returns boolean
language sql immutable
as $$
    select (p_status = 'retry' and p_errors -> 'unstarted' ? p_token) is true;
$$;
