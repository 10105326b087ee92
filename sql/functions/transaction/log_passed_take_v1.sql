-- log_passed_take_v1: accepts the completed acks of messages that an earlier ack under the same
-- lease has passed.
--
-- Parameters: p_hashes, p_statuses  one cursor's acks, packed as for log_transaction_acks_v2
-- Returns:    the other acks
-- Tables:     log_passed (update)
-- Locks:      the log_passed row; the caller holds the cursor
create or replace function queen.log_passed_take_v1(
    p_passed queen.log_passed, inout p_hashes bytea, inout p_statuses text
)
language plpgsql
as $$
begin
    with acks as (
        select s.n, s.letter, h.hash,
               row_number() over (partition by h.hash, s.letter order by s.n) as nth
        from unnest(string_to_array(p_statuses, null)) with ordinality as s (letter, n)
        cross join lateral substring(p_hashes from 16 * s.n::int - 15 for 16) as h (hash)
    ), passed as (
        select u.hash, 'c' as letter, row_number() over (partition by u.hash) as nth
        from unnest(p_passed.hashes) as u (hash)
    )
    select coalesce(string_agg(a.hash, '' order by a.n), ''),
           coalesce(string_agg(a.letter, '' order by a.n), ''),
           coalesce(array_agg(p.hash) filter (where a.hash is null), '{}')
    into p_hashes, p_statuses, p_passed.hashes
    from acks a
    full join passed p using (hash, letter, nth)
    where a.hash is null or p.hash is null;

    update queen.log_passed k
    set hashes = p_passed.hashes
    where (k.worker_id, k.partition_id, k.consumer_group)
              = (p_passed.worker_id, p_passed.partition_id, p_passed.consumer_group)
      and cardinality(k.hashes) > cardinality(p_passed.hashes);
end
$$;
