-- kv_rewritten_v1: the generation and rewrites of a key's row after a write.
--
-- Parameters: p_fresh  a new number of kv_version_seq
-- Returns:    one row; it is a set so that PostgreSQL inlines it
-- Algorithm:  every 32nd write starts the generation p_fresh. That is higher than every earlier one
--             of the key but the first, even if the key was swept in between.
-- Tables:     none
-- Locks:      none
create or replace function queen.kv_rewritten_v1(
    p_generation bigint, p_rewrites int, p_fresh bigint
)
returns table (generation bigint, rewrites int)
language sql immutable
as $$
    select case when p_rewrites = 31 then p_fresh else p_generation end, (p_rewrites + 1) % 32;
$$;
