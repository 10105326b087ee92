-- why_cursors_v2: the cursors in the active partitions of a queue, with everything that can keep
-- one from moving.
--
-- Parameters: p_queue_id; p_now  the moment at which leases and delays are judged
-- Returns:    a row per cursor. pending, oldest, and the columns from group_id on: as of
--             cursor_lag_v1, with the cursor's rows.
--             behind_retry: its lease is that of a retry; room: the reason of group_room_v1.
--             The others leave those to why_rows_v1. head: its first pending offset;
--             attempts: deliveries of the head; expiries: its expired leases, counted as the next
--             claim will; isolating: maxDeliveries delivers it alone; expiries_since_late_ack: see
--             log_late_ack_v1; lease_id, batch_end: of the last lease, unless an ack ended it;
--             ready_at: since when anything can be claimed. From reason on, the columns are those
--             of claim_hold_v1, and of group_room_v1 where nothing else holds the cursor.
-- Algorithm:  a conflating cursor has no record of expiries, so they are the deliveries that no
--             failure explains.
-- Tables:     queues, log_groups, those of log_active_v1, cursor_lag_v1 and group_room_v1 (read)
-- Locks:      none
create or replace function queen.why_cursors_v2(p_queue_id uuid, p_now timestamptz)
returns table (
    partition_id uuid,
    partition text,
    consumer_group text,
    head bigint,
    pending bigint,
    oldest timestamptz,
    active_at timestamptz,
    attempts int,
    retries_used int,
    lease_expired boolean,
    expiries int,
    isolating boolean,
    expiries_since_late_ack int,
    conflated boolean,
    lease_id text,
    batch_end bigint,
    batch_size bigint,
    lease_expires_at timestamptz,
    last_error queen.nack_error,
    ready_at timestamptz,
    reason text,
    leased_until timestamptz,
    paused_until timestamptz,
    delayed_until timestamptz,
    limited_until timestamptz,
    group_id bigint,
    unread bigint,
    head_at timestamptz,
    open bigint,
    retrying bigint,
    crashing_rows bigint,
    rows_ready_at timestamptz,
    next_at timestamptz,
    leases bigint,
    jobs_floor timestamptz,
    behind_retry boolean,
    room text,
    slow_rows bigint
)
language sql stable
as $$
    with rooms as materialized (
        select g.consumer_group, r.reason, r.limited_until
        from queen.queues q
        join queen.log_groups g on g.queue_id = q.id
        cross join lateral queen.group_room_v1(q, g.consumer_group, p_now) as r
        where q.id = p_queue_id and r.reason is not null
    )
    select l.partition_id, l.partition, l.consumer_group, l.head, l.lag, l.oldest,
           greatest(queen.cursor_active_at_v1(l.cursor, p_now), l.active_at),
           case
               when c.attempt_offset = l.head then c.attempt_count
               when c.attempt_offset < l.head and greatest(c.batch_end, c.released_end) >= l.head
                   then least(c.attempt_count, 1)
               else 0
           end,
           coalesce(c.batch_retry_count, 0), x.expired_end is not null,
           case
               when c.lease_conflated and c.batch_end is not null
                   then greatest(
                       c.attempt_count - c.batch_retry_count - (x.expired_end is null)::int, 0)
               else coalesce((e.expiries).total, 0)
           end,
           (e.expiries).single_upto is not null, c.expiries_since_late_ack, c.lease_conflated,
           c.worker_id, b.batch_end,
           queen.delivery_size_v1(l.cursor, l.head),
           c.lease_expires_at,
           queen.nack_error_v1(c.last_error, l.head - 1),
           least(
               case
                   when l.unread > 0 and coalesce(hold.reason, r.reason) is null then hold.ends_at
               end,
               case when r.reason is null and hold.leased_until is null then l.ready_at end),
           coalesce(hold.reason, r.reason), hold.leased_until, hold.paused_until,
           hold.delayed_until, r.limited_until, l.group_id, l.unread, l.head_at, l.open, l.retrying,
           l.crashing, l.ready_at, l.next_at,
           greatest(l.running, (hold.leased_until is not null)::int),
           c.jobs_floor, queen.lease_is_retry_v1(l.cursor), r.reason, l.slow
    from queen.queues q
    cross join lateral queen.log_active_v1(q.id) as a
    cross join lateral queen.cursor_lag_v1(a.id) as l
    cross join lateral (select (l.cursor).*) as c
    cross join lateral queen.claim_hold_v1(l.cursor, p_now, q, l.unread, l.head_at) as hold
    cross join lateral (
        select case when not queen.lease_is_retry_v1(l.cursor) then c.batch_end end as batch_end
    ) as b
    cross join lateral (
        select case when hold.leased_until is null then b.batch_end end as expired_end
    ) as x
    cross join lateral (
        select case
            when coalesce(x.expired_end, (c.expiries).head) is not null
                then queen.lease_expiries_v1(
                    c.expiries, q.max_deliveries, l.head, c.attempt_offset, x.expired_end, null)
        end
        offset 0
    ) as e (expiries)
    left join rooms r on r.consumer_group = l.consumer_group
    where q.id = p_queue_id;
$$;
