-- why_cursors_v2: the cursors in the active partitions of a queue, with everything that can keep one from moving.
--
-- Parameters: p_queue_id; p_now  the moment at which leases and delays are judged
-- Returns:    a row per cursor. head: its first pending offset; oldest: when that message was pushed;
--             attempts: deliveries of the head. The last four columns are those of claim_hold_v1.
-- Tables:     queues, those of log_active_v1 and cursor_lag_v1 (read)
-- Locks:      none
create or replace function queen.why_cursors_v2(p_queue_id uuid, p_now timestamptz)
returns table (partition_id uuid, partition text, consumer_group text, head bigint, pending bigint,
               oldest timestamptz, active_at timestamptz, attempts int, retries_used int, lease_expired boolean,
               reason text, leased_until timestamptz, paused_until timestamptz, delayed_until timestamptz)
language sql stable
as $$
    select l.partition_id, l.partition, l.consumer_group, l.head, l.lag, l.oldest, queen.cursor_active_at_v1(l.cursor, p_now),
           case when c.attempt_offset = l.head then c.attempt_count
                when c.attempt_offset < l.head and greatest(c.batch_end, c.released_end) >= l.head then 1
                else 0 end,
           coalesce(c.batch_retry_count, 0), c.batch_end is not null and hold.leased_until is null,
           hold.reason, hold.leased_until, hold.paused_until, hold.delayed_until
    from queen.queues q
    cross join lateral queen.log_active_v1(q.id) as a
    cross join lateral queen.cursor_lag_v1(a.id) as l
    cross join lateral (select (l.cursor).*) as c
    cross join lateral queen.claim_hold_v1(l.cursor, p_now, q, l.lag, l.oldest) as hold
    where q.id = p_queue_id;
$$;
