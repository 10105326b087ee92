-- uuid_v7_v1: a new UUID of version 7: 48 bits of milliseconds, then random ones (RFC 9562, section 5.7).
--
-- Algorithm:  a random UUID of version 4 under the time. Bits of a bytea count from the lowest of each byte:
--             52 and 53 make its version, 0100, a 0111.
-- Locks:      none
create or replace function queen.uuid_v7_v1()
returns uuid
language sql volatile
as $$
    select encode(set_bit(set_bit(
        overlay(uuid_send(gen_random_uuid())
                placing substring(int8send(trunc(extract(epoch from clock_timestamp()) * 1000)::bigint) from 3) from 1),
        52, 1), 53, 1), 'hex')::uuid;
$$;
