-- request_is_late_v1: whether a statement has been under way for so long that its retry may have come before it.
--
-- Parameters: p_request_id  a UUID of version 7, made when the request was first sent; NULL = never late
-- Algorithm:  the time in it (RFC 9562, section 5.7) is the sender's: a clock that is behind by more than the
--             limit makes all its requests late, which costs a look and no more.
-- Locks:      none
create or replace function queen.request_is_late_v1(p_request_id uuid)
returns boolean
language sql volatile
as $$
    select coalesce(('x' || left(replace(p_request_id::text, '-', ''), 12))::bit(48)::bigint
                    < 1000 * extract(epoch from clock_timestamp()) - 10000, false);
$$;
