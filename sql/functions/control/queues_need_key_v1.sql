-- queues_need_key_v1: the queues that other hosts encrypt, for a worker without a key.
--
-- Parameters and result: as queues_encrypted_v1. The digest is 0 exactly if no host has had a key;
-- the list is then empty, whatever the queues' options say.
-- Tables:     system_state, queues (read)
-- Locks:      none
create or replace function queen.queues_need_key_v1(p_digest bigint)
returns table (digest bigint, name text)
language plpgsql stable
as $$
begin
    if queen.encryption_key_seen_v1() then
        return query
        select d.digest, q.name
        from (
            select coalesce(bit_xor(uuid_hash_extended(e.id, 0)), 0) | 1 as digest
            from queen.queues e
            where e.encryption_enabled
        ) as d
        left join queen.queues q on q.encryption_enabled
        where d.digest <> p_digest;
    elsif p_digest <> 0 then
        return query select 0::bigint, null::text;
    end if;
end
$$;
