-- lease_is_of_auto_ack_v1: whether a pop with autoAck has minted a lease id. It alone mints UUIDs
-- of version c (app/worker/core/holder.h).
--
-- Parameters: p_workers  one id, or several with spaces between them, of which any counts
create or replace function queen.lease_is_of_auto_ack_v1(p_workers text)
returns boolean
language sql immutable
as $$
    select p_workers like '%-____-c___-%';
$$;
