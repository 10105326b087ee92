-- cursor_acked_v1: a cursor's columns after the next p_count messages of its lease were completed,
-- up to p_upto.
--
-- Parameters: p_next_worker, p_next_seconds  a lease of the message after the batch;
--                 NULL seconds = none
-- Algorithm:  inside the batch, the position moves, and released_at becomes the ack's time, for
--             cursor_consumed_at_v1.
--             At its end this is cursor_released_v1, followed by cursor_leased_v1 for the next
--             lease. The caller grants one only where that rule changes no further column.
create or replace function queen.cursor_acked_v1(
    p_cursor queen.log_consumers,
    p_now timestamptz,
    p_upto bigint,
    p_count int,
    p_next_worker text,
    p_next_seconds int
)
returns table (
    committed bigint,
    total_consumed bigint,
    batch_end bigint,
    worker_id text,
    lease_expires_at timestamptz,
    lease_acquired_at timestamptz,
    attempt_offset bigint,
    attempt_count int,
    handoff_from bigint,
    released_at timestamptz,
    batch_retry_count int,
    released_worker text,
    released_from bigint,
    released_end bigint,
    released_upto bigint,
    released_signal text,
    released_offset bigint,
    released_leased_at timestamptz,
    released_head bigint
)
language sql stable
as $$
    select p_upto, p_cursor.total_consumed + p_count, p_cursor.batch_end, p_cursor.worker_id,
           p_cursor.lease_expires_at, p_cursor.lease_acquired_at, p_cursor.attempt_offset,
           p_cursor.attempt_count, p_cursor.handoff_from, p_now,
           p_cursor.batch_retry_count, p_cursor.released_worker, p_cursor.released_from,
           p_cursor.released_end, p_cursor.released_upto, p_cursor.released_signal,
           p_cursor.released_offset, p_cursor.released_leased_at, p_cursor.released_head
    where p_upto < p_cursor.batch_end
    union all
    select p_upto, p_cursor.total_consumed + p_count,
           case when p_next_seconds is not null then p_upto + 1 end,
           case when p_next_seconds is not null then p_next_worker end,
           p_now + make_interval(secs => p_next_seconds),
           case when p_next_seconds is not null then p_now end,
           case when p_next_seconds is not null then p_upto + 1 end,
           (p_next_seconds is not null)::int, null, p_now, 0, p_cursor.worker_id,
           greatest(p_cursor.attempt_offset, p_cursor.committed + 1),
           p_upto, p_upto, null, null, p_cursor.lease_acquired_at, p_cursor.attempt_offset
    where p_upto = p_cursor.batch_end;
$$;
