-- queues_capped_v1: the names of queues_with_caps_v1.
--
-- Parameters and result: as queues_encrypted_v1
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queues_capped_v1(p_digest bigint)
returns table (digest bigint, name text)
language sql stable
as $$
    with capped as (select q.id, q.name from queen.queues_with_caps_v1() as q)
    select d.digest, c.name
    from (select coalesce(bit_xor(uuid_hash_extended(id, 0)), 0) as digest from capped) as d
    left join capped c on true
    where d.digest <> p_digest;
$$;
