-- uuid_v7_v1: a new UUID of version 7: 48 bits of milliseconds, 12 of their fraction, then random ones
-- (RFC 9562, section 6.2, method 3). The clients' stream runners sort a batch by id, so successive ids must ascend.
--
-- Algorithm:  the time and the version replace the first 8 bytes of a random UUID, which has the variant.
-- Locks:      none
create or replace function queen.uuid_v7_v1()
returns uuid
language plpgsql volatile
as $$
declare
    c_us constant bigint := extract(epoch from clock_timestamp()) * 1000000;
begin
    return encode(overlay(uuid_send(gen_random_uuid())
                          placing int8send(((c_us / 1000) << 16) | (7 << 12) | (c_us % 1000 * 4096 / 1000)) from 1), 'hex')::uuid;
end
$$;
