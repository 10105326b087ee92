-- ack_key_v1: what tells an item of an ack from the others, like ack_item_key() in the worker.
--
-- Parameters: p_hash  of its transaction id; p_offset  the one that it gives; NULL = none
-- Returns:    16 bytes: the hash, whose first half the offset replaces. Their hex form is the
--             item's token in the parameters and answers of log_ack_by_hash_v1.
create or replace function queen.ack_key_v1(p_hash bytea, p_offset bigint)
returns bytea
language sql immutable
as $$
    select coalesce(int8send(p_offset) || substr(p_hash, 9), p_hash);
$$;
