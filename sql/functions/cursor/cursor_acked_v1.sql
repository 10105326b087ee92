-- cursor_acked_v1: a cursor's lease and last ack, after the next messages of its batch were
-- completed. The caller moves committed and total_consumed.
--
-- Parameters: p_upto  the last completed offset, at most the batch's end
--             p_next_worker, p_next_seconds  a lease of the message after the batch;
--                 NULL seconds = none
-- Algorithm:  inside the batch, only released_at changes. It becomes the ack's time, for
--             cursor_consumed_at_v1.
--             At its end this is cursor_released_v1, followed by cursor_leased_v1 for the next
--             lease. The caller grants one only where that rule changes no further column.
create or replace function queen.cursor_acked_v1(
    p_cursor queen.log_consumers,
    p_now timestamptz,
    p_upto bigint,
    p_next_worker text,
    p_next_seconds int
)
returns table (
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
    select
        case when ack.is_partial then p_cursor.batch_end
             when p_next_seconds is not null then p_upto + 1 end,
        case when ack.is_partial then p_cursor.worker_id
             when p_next_seconds is not null then p_next_worker end,
        case when ack.is_partial then p_cursor.lease_expires_at
             else p_now + make_interval(secs => p_next_seconds) end,
        case when ack.is_partial then p_cursor.lease_acquired_at
             when p_next_seconds is not null then p_now end,
        case when ack.is_partial then p_cursor.attempt_offset
             when p_next_seconds is not null then p_upto + 1 end,
        case when ack.is_partial then p_cursor.attempt_count
             else (p_next_seconds is not null)::int end,
        case when ack.is_partial then p_cursor.handoff_from end,
        p_now,
        case when ack.is_partial then p_cursor.batch_retry_count else 0 end,
        case when ack.is_partial then p_cursor.released_worker else p_cursor.worker_id end,
        case when ack.is_partial then p_cursor.released_from
             else greatest(p_cursor.attempt_offset, p_cursor.committed + 1) end,
        case when ack.is_partial then p_cursor.released_end else p_upto end,
        case when ack.is_partial then p_cursor.released_upto else p_upto end,
        case when ack.is_partial then p_cursor.released_signal end,
        case when ack.is_partial then p_cursor.released_offset end,
        case when ack.is_partial then p_cursor.released_leased_at
             else p_cursor.lease_acquired_at end,
        case when ack.is_partial then p_cursor.released_head else p_cursor.attempt_offset end
    -- Without the offset, each column would start a comparison of its own.
    from (select p_upto < p_cursor.batch_end as is_partial offset 0) as ack;
$$;
