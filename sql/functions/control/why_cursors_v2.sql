-- why_cursors_v2: the cursors of a queue, with everything that can keep one from moving.
--
-- Parameters: p_queue_id; p_now  the moment at which leases and delays are judged
-- Returns:    a row per cursor. head: its first pending offset; oldest: when that message was pushed;
--             attempts: deliveries of the head. The last four columns are those of claim_hold_v1.
-- Tables:     queues, log_partitions, log_consumers, log_segments (read)
-- Locks:      none
create or replace function queen.why_cursors_v2(p_queue_id uuid, p_now timestamptz)
returns table (partition_id uuid, partition text, consumer_group text, head bigint, pending bigint,
               oldest timestamptz, active_at timestamptz, attempts int, retries_used int, lease_expired boolean,
               reason text, leased_until timestamptz, paused_until timestamptz, delayed_until timestamptz)
language sql stable
as $$
    select p.id, p.name, c.consumer_group, w.head, greatest(p.last_offset - w.head + 1, 0), h.created_at,
           greatest(c.lease_acquired_at, case when c.released_at > p_now then p_now else c.released_at end),
           case when c.attempt_offset = w.head then c.attempt_count
                when c.attempt_offset < w.head and greatest(c.batch_end, c.released_end) >= w.head then 1
                else 0 end,
           c.batch_retry_count, c.batch_end is not null and hold.leased_until is null,
           hold.reason, hold.leased_until, hold.paused_until, hold.delayed_until
    from queen.queues q
    join queen.log_partitions p on p.queue_id = q.id
    join queen.log_consumers c on c.partition_id = p.id
    cross join lateral (select greatest(c.committed + 1, p.log_start) as head) as w
    left join lateral (select x.created_at from queen.log_head_v1(p.id, w.head) as x
                       where p.last_offset >= w.head offset 0) as h on true
    cross join lateral queen.claim_hold_v1(c, p_now, q, p.last_offset - w.head + 1, h.created_at) as hold
    where q.id = p_queue_id;
$$;
