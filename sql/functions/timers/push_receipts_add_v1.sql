-- push_receipts_add_v1: records that delayed messages were delivered, so that a repeat of one is a
-- duplicate.
--
-- Parameters: p_queues, p_digests (from push_digest_v1), p_message_ids,
--                 p_undelayed_hashes, p_partitions, p_hashes, p_postponed  aligned;
--                 the queues exist
-- Algorithm:  a receipt is kept for at least 10 minutes, so that a worker's retry finds its own
--             message without a dedup window.
-- Tables:     queues (read), push_receipts (insert, update)
-- Locks:      those rows of push_receipts. The caller holds their timers, and the purge never
--             waits.
create or replace function queen.push_receipts_add_v1(
    p_queues text[],
    p_digests bytea[],
    p_message_ids uuid[],
    p_undelayed_hashes bytea[],
    p_partitions text[],
    p_hashes bytea[],
    p_postponed boolean[]
)
returns void
language plpgsql
as $$
begin
    insert into queen.push_receipts (
        queue_id, digest, message_id, undelayed_hash, hash, postponed, partition_hash, delivered_at,
        kept_until)
    select distinct on (q.id, u.digest) q.id, u.digest, u.message_id, u.undelayed_hash, u.hash,
                    u.postponed, queen.partition_hash_v1(u.partition), clock_timestamp(),
                    clock_timestamp() + make_interval(secs => greatest(q.dedup_window_seconds, 600))
    from unnest(
        p_queues, p_digests, p_message_ids, p_undelayed_hashes, p_partitions, p_hashes, p_postponed
    ) as u (queue, digest, message_id, undelayed_hash, partition, hash, postponed)
    cross join lateral (
        select *
        from queen.queues x
        where x.name = u.queue collate "default"
        limit 1
    ) as q
    on conflict (queue_id, digest)
    do update
    set message_id = excluded.message_id,
        delivered_at = excluded.delivered_at,
        kept_until = excluded.kept_until,
        undelayed_hash = excluded.undelayed_hash,
        hash = excluded.hash,
        postponed = excluded.postponed,
        partition_hash = excluded.partition_hash;
end
$$;
