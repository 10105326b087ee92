-- queues_byte_limited_v1: the queues of all tenants whose retentionBytes is in effect, and their
-- limits.
--
-- Parameters and result: as queues_encrypted_v1, with bytes
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queues_byte_limited_v1(p_digest bigint)
returns table (digest bigint, name text, bytes bigint)
language sql stable
as $$
    with limited as (
        select queue.id, queue.name, queue.retention_bytes as bytes
        from queen.queues queue
        where queue.retention_enabled and queue.retention_bytes > 0
    )
    select list.digest, limited.name, limited.bytes
    from (
        select coalesce(bit_xor(uuid_hash_extended(id, bytes)), 0) as digest from limited
    ) as list
    left join limited on true
    where list.digest <> p_digest;
$$;
