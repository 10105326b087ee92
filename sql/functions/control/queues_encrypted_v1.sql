-- queues_encrypted_v1: the queues of all tenants that have encryptionEnabled, for a worker with a
-- key.
--
-- Parameters: p_digest  of the list that the caller has; 0 for the empty list
-- Returns:    no row if that list is current; otherwise the new digest with each stored name, or
--             with one NULL if the list is empty
-- Algorithm:  in every release, only workers with a key call this. So the first call records that a
--             key is in use.
-- Tables:     queues (read), system_state (read, insert)
-- Locks:      the new row of system_state, once
create or replace function queen.queues_encrypted_v1(p_digest bigint)
returns table (digest bigint, name text)
language plpgsql
as $$
begin
    if not queen.encryption_key_seen_v1() then
        insert into queen.system_state (key, value)
        values ('encryption_key', '{}')
        on conflict
        do nothing;
    end if;
    return query
    select d.digest, q.name
    from (
        select coalesce(bit_xor(uuid_hash_extended(e.id, 0)), 0) as digest
        from queen.queues e
        where e.encryption_enabled
    ) as d
    left join queen.queues q on q.encryption_enabled
    where d.digest <> p_digest;
end
$$;
