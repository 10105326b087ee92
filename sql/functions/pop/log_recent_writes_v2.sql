-- log_recent_writes_v2: the queues that were written to lately.
--
-- Parameters: p_since  last_write_at is quantised to one second: the caller allows for it
-- Returns:    distinct queue names. is_new: it was made since, without a pause or limit, maybe in
--             place of one that had them.
--             digest: of the ends of its written partitions, so it changes with every write that
--             becomes visible
-- Tables:     log_partitions (index range on last_write_at), queues (read)
-- Locks:      none
create or replace function queen.log_recent_writes_v2(p_since timestamptz)
returns table (queue text, is_new boolean, digest bigint)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
begin
    return query
    select q.name,
           q.created_at >= p_since
           and not queen.claim_is_restricted_v1(row(q.*), q.paused_groups[1]),
           t.digest
    from (
        select p.queue_id, bit_xor(uuid_hash_extended(p.id, p.last_offset)) as digest
        from queen.log_partitions p
        where p.last_write_at >= p_since and p.queue_id <> '00000000-0000-0000-0000-000000000000'
        group by p.queue_id
    ) as t
    join queen.queues q on q.id = t.queue_id;
end
$$;
