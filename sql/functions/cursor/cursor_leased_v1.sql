-- cursor_leased_v1: a cursor's columns after a claim.
--
-- Parameters: p_from, p_upto  the batch, inclusive; p_from is NULL for a lease without messages
--             p_auto_acked    for autoAck, the number of messages: they are committed, and nothing
--                 is leased
--             p_sizing        of lease_sizing_v1 if the broker chose the size
create or replace function queen.cursor_leased_v1(
    p_cursor queen.log_consumers,
    p_now timestamptz,
    p_worker text,
    p_seconds int,
    p_from bigint,
    p_upto bigint,
    p_conflated boolean default false,
    p_auto_acked bigint default null,
    p_sizing queen.lease_sizing default null
)
returns table (
    batch_end bigint,
    worker_id text,
    lease_expires_at timestamptz,
    lease_acquired_at timestamptz,
    handoff_from bigint,
    released_at timestamptz,
    committed bigint,
    batch_retry_count int,
    attempt_offset bigint,
    attempt_count int,
    total_consumed bigint,
    lease_conflated boolean,
    sizing queen.lease_sizing,
    expiries_since_late_ack int
)
language sql stable
as $$
    select p_upto, p_worker,
           coalesce(p_sizing.renew_at, p_now) + make_interval(secs => p_seconds),
           p_now, null::bigint, p_cursor.released_at, p_cursor.committed,
           p_cursor.batch_retry_count, p_from,
           queen.cursor_attempt_v1(p_cursor, p_from),
           p_cursor.total_consumed, p_conflated, p_sizing,
           case when p_cursor.batch_end is not null then p_cursor.expiries_since_late_ack + 1 end
    where p_auto_acked is null
    union all
    select u.*, p_upto, 0, p_cursor.attempt_offset, p_cursor.attempt_count,
           p_cursor.total_consumed + p_auto_acked, p_conflated, p_sizing, null
    from queen.cursor_unleased_v1(p_now) as u
    where p_auto_acked is not null;
$$;
