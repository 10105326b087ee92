-- cursor_leased_v1: a cursor's columns after a claim.
--
-- Parameters: p_from, p_upto  the batch, inclusive; p_from is NULL for a lease without messages
--             p_auto_acked    for autoAck, the number of messages: they are committed, and nothing
--                 is leased
--             p_sizing        of lease_sizing_v1 if the broker chose the size
-- Algorithm:  one row of `case`s, which the planner folds away for a constant p_auto_acked. It
--             would keep both branches of a union.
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
    select case when claim.leases then p_upto else unleased.batch_end end,
           case when claim.leases then p_worker else unleased.worker_id end,
           case
               when claim.leases
                   then coalesce(p_sizing.renew_at, p_now) + make_interval(secs => p_seconds)
               else unleased.lease_expires_at
           end,
           case when claim.leases then p_now else unleased.lease_acquired_at end,
           unleased.handoff_from,
           case when claim.leases then p_cursor.released_at else unleased.released_at end,
           case when claim.leases then p_cursor.committed else p_upto end,
           case when claim.leases then p_cursor.batch_retry_count else 0 end,
           case when claim.leases then p_from else p_cursor.attempt_offset end,
           case
               when claim.leases then queen.cursor_attempt_v1(p_cursor, p_from)
               else p_cursor.attempt_count
           end,
           case
               when claim.leases then p_cursor.total_consumed
               else p_cursor.total_consumed + p_auto_acked
           end,
           p_conflated, p_sizing,
           case
               when claim.leases and p_cursor.batch_end is not null
                   then p_cursor.expiries_since_late_ack + 1
           end
    from queen.cursor_unleased_v1(p_now) as unleased,
         (select p_auto_acked is null as leases) as claim;
$$;
