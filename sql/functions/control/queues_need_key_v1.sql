-- queues_need_key_v1: the queues of all tenants that have encryptionEnabled, for a worker without a
-- key.
--
-- Parameters and result: as queues_encrypted_v1. The digest is odd exactly if a host has had a key.
-- Tables:     system_state, queues (read)
-- Locks:      none
create or replace function queen.queues_need_key_v1(p_digest bigint)
returns table (digest bigint, name text)
language plpgsql stable
as $$
begin
    return query
    select d.digest, q.name
    from (
        select (coalesce(bit_xor(uuid_hash_extended(e.id, 0)), 0) << 1)
            | queen.encryption_key_seen_v1()::int as digest
        from queen.queues e
        where e.encryption_enabled
    ) as d
    left join queen.queues q on q.encryption_enabled
    where d.digest <> p_digest;
end
$$;
