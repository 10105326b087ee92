-- why_cursors_v2: the cursors in the active partitions of a queue, with everything that can keep
-- one from moving.
--
-- Parameters: p_queue_id; p_now  the moment at which leases and delays are judged
--             p_partition_ids  these partitions, active or not; NULL = the active ones
--             p_group  NULL = all
-- Returns:    a row per cursor. pending, oldest, and the columns from group_id on: as of
--             cursor_lag_v1, with the cursor's rows.
--             behind_retry: its lease is that of a retry; room: the reason of group_room_v1.
--             The others leave those to why_rows_v1. head: its first pending offset;
--             state: of cursor_state_v1, in the words of `why`;
--             attempts: deliveries of the head; expiries: its expired leases, counted as the next
--             claim will; isolating: maxDeliveries delivers it alone; singly: that does, or
--             transaction_isolate_v1; expiries_since_late_ack: see log_late_ack_v1;
--             lease_id, batch_end: of the last lease, unless an ack ended it;
--             ready_at: since when anything can be claimed. From reason on, the columns are those
--             of claim_hold_v1, and of group_room_v1 where nothing else holds the cursor.
-- Algorithm:  a conflating cursor has no record of expiries, so they are the deliveries that no
--             failure explains.
-- Tables:     queues, log_groups, those of log_active_v1, cursor_lag_v1 and group_room_v1 (read)
-- Locks:      none
create or replace function queen.why_cursors_v2(
    p_queue_id uuid, p_now timestamptz, p_partition_ids uuid[] default null,
    p_group text default null
)
returns table (
    partition_id uuid,
    partition text,
    consumer_group text,
    head bigint,
    pending bigint,
    oldest timestamptz,
    active_at timestamptz,
    renewed_at timestamptz,
    attempts int,
    retries_used int,
    state text,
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
    slow_rows bigint,
    singly boolean
)
language sql stable
as $$
    -- 1. Find the groups that a pause or a limit holds.
    with rooms as materialized (
        select log_groups.consumer_group, group_room.reason, group_room.limited_until
        from queen.queues
        join queen.log_groups on log_groups.queue_id = queues.id
        cross join lateral queen.group_room_v1(
            queues, log_groups.consumer_group, p_now) as group_room
        where queues.id = p_queue_id
          and (p_group is null or log_groups.consumer_group = p_group)
          and group_room.reason is not null
    )
    -- 2. Describe each cursor.
    select backlog.partition_id, backlog.partition, backlog.consumer_group, backlog.head,
           backlog.lag as pending,
           backlog.oldest,
           greatest(
               queen.cursor_active_at_v1(backlog.cursor, p_now), backlog.active_at) as active_at,
           greatest(consumer.renewed_at, backlog.renewed_at) as renewed_at,
           case
               when consumer.attempt_offset = backlog.head then consumer.attempt_count
               when consumer.attempt_offset < backlog.head
                   and greatest(consumer.batch_end, consumer.released_end) >= backlog.head
                   then least(consumer.attempt_count, 1)
               else 0
           end as attempts,
           coalesce(consumer.batch_retry_count, 0) as retries_used,
           word.of_why as state,
           case
               when consumer.lease_conflated and consumer.batch_end is not null
                   then greatest(
                       consumer.attempt_count - consumer.batch_retry_count
                           - (expired.batch_end is null)::int,
                       0)
               else coalesce((next_claim.expiries).total, 0)
           end as expiries,
           (next_claim.expiries).single_upto is not null as isolating,
           consumer.expiries_since_late_ack,
           consumer.lease_conflated as conflated,
           consumer.worker_id as lease_id,
           lease.batch_end,
           queen.delivery_size_v1(backlog.cursor, backlog.head) as batch_size,
           consumer.lease_expires_at,
           queen.nack_error_v1(consumer.last_error, backlog.head - 1) as last_error,
           least(
               case
                   when backlog.unread > 0 and coalesce(hold.reason, rooms.reason) is null
                       then hold.ends_at
               end,
               case
                   when rooms.reason is null and hold.leased_until is null then backlog.ready_at
               end) as ready_at,
           coalesce(hold.reason, rooms.reason) as reason,
           hold.leased_until, hold.paused_until, hold.delayed_until, rooms.limited_until,
           backlog.group_id, backlog.unread, backlog.head_at, backlog.open, backlog.retrying,
           backlog.crashing as crashing_rows,
           backlog.ready_at as rows_ready_at,
           backlog.next_at,
           greatest(backlog.running, (hold.leased_until is not null)::int) as leases,
           consumer.jobs_floor,
           queen.lease_is_retry_v1(backlog.cursor) as behind_retry,
           rooms.reason as room,
           backlog.slow as slow_rows,
           (next_claim.expiries).single_upto is not null
           or ((backlog.cursor).single_offsets @> backlog.head) is true as singly
    from queen.queues
    cross join lateral (
        select active.id
        from queen.log_active_v1(queues.id) as active
        where p_partition_ids is null
        union all
        select named.id
        from unnest(p_partition_ids) as named (id)
        where p_partition_ids is not null
    ) as chosen
    cross join lateral queen.cursor_lag_v1(chosen.id, p_group) as backlog
    cross join lateral (select (backlog.cursor).*) as consumer
    cross join lateral queen.claim_hold_v1(
        backlog.cursor, p_now, queues, backlog.unread, backlog.head_at) as hold
    cross join lateral queen.cursor_state_v1(backlog.cursor, backlog.head - 1, p_now) as own
    cross join lateral queen.state_words_v1(own.state) as word
    -- 2a. Where the leased batch ends. The lease of a retry does not count.
    cross join lateral (
        select case
            when not queen.lease_is_retry_v1(backlog.cursor) then consumer.batch_end
        end as batch_end
    ) as lease
    -- 2b. The same, but only if that lease has expired.
    cross join lateral (
        select case when hold.leased_until is null then lease.batch_end end as batch_end
    ) as expired
    -- 2c. The record of expiries, as the next claim will write it.
    cross join lateral (
        select case
            when coalesce(expired.batch_end, (consumer.expiries).head) is not null
                then queen.lease_expiries_v1(
                    consumer.expiries,
                    (queen.options_in_force_v1(
                         row(queues.*), backlog.consumer_group)).max_deliveries,
                    backlog.head, consumer.attempt_offset, expired.batch_end, p_budget => null)
        end
        offset 0
    ) as next_claim (expiries)
    left join rooms on rooms.consumer_group = backlog.consumer_group
    where queues.id = p_queue_id;
$$;
