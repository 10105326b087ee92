-- queues_limited_v1: the queues of all tenants whose maxSize is in effect.
--
-- Parameters and result: as queues_encrypted_v1
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queues_limited_v1(p_digest bigint)
returns table (digest bigint, name text)
language sql stable
as $$
    with limited as (
        select q.id, q.name from queen.queues q where q.max_size > 0 and queen.queue_enforces_v1(q.enforce, 'maxSize')
    )
    select d.digest, l.name
    from (select coalesce(bit_xor(uuid_hash_extended(id, 0)), 0) as digest from limited) as d
    left join limited l on true
    where d.digest <> p_digest;
$$;
