-- why_cursors_v1: the cursors of a queue, with everything that can keep one from moving.
--
-- Parameters: p_queue_id; p_now  the moment at which leases and delays are judged
-- Returns:    a row per cursor. head: its first pending offset; oldest: when that message was pushed;
--             attempts: deliveries of the head. An *_until column is NULL unless that wait is in force.
--             The waits are those that log_pop_pending_v1 applies.
-- Tables:     queues, log_partitions, log_consumers, log_segments (read)
-- Locks:      none
create or replace function queen.why_cursors_v1(p_queue_id uuid, p_now timestamptz)
returns table (partition_id uuid, partition text, consumer_group text, head bigint, pending bigint,
               oldest timestamptz, active_at timestamptz, attempts int, retries_used int, lease_expired boolean,
               leased_until timestamptz, paused_until timestamptz, delayed_until timestamptz,
               buffered_until timestamptz)
language sql stable
as $$
    select p.id, p.name, c.consumer_group, w.head, greatest(p.last_offset - w.head + 1, 0), h.created_at,
           greatest(c.lease_acquired_at, case when c.released_at > p_now then p_now else c.released_at end),
           case when c.attempt_offset = w.head then c.attempt_count
                when c.attempt_offset < w.head and greatest(c.batch_end, c.released_end) >= w.head then 1
                else 0 end,
           c.batch_retry_count, c.batch_end is not null and c.lease_expires_at < p_now,
           case when c.batch_end is not null and c.lease_expires_at >= p_now then c.lease_expires_at end,
           case when queen.retry_paused_v1(c.released_signal, c.released_at, p_now) then c.released_at end,
           case when q.delayed_processing > 0 then
               nullif(greatest(h.created_at + make_interval(secs => q.delayed_processing), p_now), p_now) end,
           case when q.window_buffer > 0 and p.last_offset - w.head < 99 then
               nullif(greatest(h.created_at + make_interval(secs => q.window_buffer), p_now), p_now) end
    from queen.queues q
    join queen.log_partitions p on p.queue_id = q.id
    join queen.log_consumers c on c.partition_id = p.id
    cross join lateral (select greatest(c.committed + 1, p.log_start) as head) as w
    left join lateral (select x.created_at from queen.log_head_v1(p.id, w.head) as x
                       where p.last_offset >= w.head offset 0) as h on true
    where q.id = p_queue_id;
$$;
