-- queues_limited_v2: the queues of all tenants whose maxSize is in effect, and their limits.
--
-- Parameters and result: as queues_encrypted_v1, with max_size
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queues_limited_v2(p_digest bigint)
returns table (digest bigint, name text, max_size bigint)
language sql stable
as $$
    with limited as (
        select q.id, q.name, q.max_size
        from queen.queues q
        where q.max_size > 0
    )
    select d.digest, l.name, l.max_size::bigint
    from (select coalesce(bit_xor(uuid_hash_extended(id, max_size)), 0) as digest from limited) as d
    left join limited l on true
    where d.digest <> p_digest;
$$;
