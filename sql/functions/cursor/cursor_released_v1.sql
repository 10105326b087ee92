-- cursor_released_v1: a cursor's columns after an ack has ended its lease.
--
-- Parameters: p_at      when it can be claimed again
--             p_worker  the ack's lease id; '' = none
--             p_from    the first offset that the ack could settle; p_upto  the offset to commit
--             p_count   messages, for total_consumed
--             p_signal  failed, retry, dlq or dropped, for the message at p_offset; NULL = all were
--                 completed
-- Algorithm:  retries and attempts count on until the batch is completed or the failing message is
--             gone.
--             The released_* columns record the ack, so that a repeat gets the same answer,
--             and why can measure the consumer's pace.
create or replace function queen.cursor_released_v1(
    p_cursor queen.log_consumers,
    p_at timestamptz,
    p_worker text,
    p_from bigint,
    p_upto bigint,
    p_count bigint,
    p_signal text default null,
    p_offset bigint default null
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
    released_worker text,
    released_from bigint,
    released_end bigint,
    released_upto bigint,
    released_signal text,
    released_offset bigint,
    released_leased_at timestamptz,
    released_head bigint
)
language sql immutable
as $$
    select u.*, r.committed,
           case when r.retried then p_cursor.batch_retry_count else 0 end,
           case when r.retried then p_cursor.attempt_offset end,
           case when r.retried then p_cursor.attempt_count else 0 end,
           p_cursor.total_consumed + p_count, nullif(p_worker, ''), p_from,
           case when p_signal is null then p_upto else p_cursor.batch_end end,
           r.committed, p_signal, p_offset, p_cursor.lease_acquired_at, p_cursor.attempt_offset
    from queen.cursor_unleased_v1(p_at) as u,
         (
             select greatest(p_cursor.committed, p_upto) as committed,
                    coalesce(
                        p_signal in ('failed', 'retry'), p_upto < p_cursor.batch_end) as retried
         ) as r;
$$;
