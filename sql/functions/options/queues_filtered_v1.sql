-- queues_filtered_v1: the filtered groups, each as the stored name of its source, a line break and
-- its own name.
--
-- Parameters and result: as queues_encrypted_v1
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queues_filtered_v1(p_digest bigint)
returns table (digest bigint, name text)
language sql stable
as $$
    with hidden as (
        select queues.id, queues.name, queues.filter_group
        from queen.queues
        where queues.filter_of is not null
    )
    select d.digest, queen.name_source_v1(hidden.name) || e'\n' || hidden.filter_group
    from (select coalesce(bit_xor(uuid_hash_extended(id, 0)), 0) as digest from hidden) as d
    left join hidden on true
    where d.digest <> p_digest;
$$;
