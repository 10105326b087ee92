-- push_receipt_v1: the receipt of a delayed push that has fired, if there is one.
--
-- Returns:    in_window  the queue's dedup window still covers it
--             by_producer  the message had a delay, and was no postponement
-- Tables:     queues, push_receipts (read)
-- Locks:      none
create or replace function queen.push_receipt_v1(p_queue text, p_digest bytea, p_now timestamptz)
returns table (
    queue_id uuid,
    message_id uuid,
    fired_at timestamptz,
    in_window boolean,
    undelayed_hash bytea,
    by_producer boolean
)
language sql stable
as $$
    select q.id, r.message_id, r.delivered_at,
           q.dedup_window_seconds > 0
           and r.delivered_at >= p_now - make_interval(secs => q.dedup_window_seconds),
           r.undelayed_hash,
           r.undelayed_hash is null and r.postponed is not true
    from queen.queues q
    cross join lateral (
        select *
        from queen.push_receipts x
        where x.queue_id = q.id and x.digest = p_digest
        limit 1
    ) as r
    where q.name = p_queue collate "default";
$$;
