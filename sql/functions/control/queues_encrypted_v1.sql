-- queues_encrypted_v1: the queues of all tenants that have encryptionEnabled.
--
-- Parameters: p_digest  of the list that the caller has; 0 for the empty list
-- Returns:    no row if that list is current; otherwise the new digest with each stored name, or with
--             one NULL if the list is empty
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queues_encrypted_v1(p_digest bigint)
returns table (digest bigint, name text)
language sql stable
as $$
    select d.digest, q.name
    from (select coalesce(bit_xor(uuid_hash_extended(e.id, 0)), 0) as digest
          from queen.queues e where e.encryption_enabled) as d
    left join queen.queues q on q.encryption_enabled
    where d.digest <> p_digest;
$$;
