-- cursor_reset_v1: a cursor's columns after it was moved to p_committed without an ack.
--
-- The lease, the retry pause and all counts of failures end. The record of the last release stays,
-- so that a repeated ack still gets its first answer.
create or replace function queen.cursor_reset_v1(p_now timestamptz, p_committed bigint)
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
    expiries queen.lease_expiries
)
language sql immutable
as $$
    select u.*, p_committed, 0, null::bigint, 0, null::queen.lease_expiries
    from queen.cursor_unleased_v1(p_now) as u;
$$;
