-- cursor_unleased_v1: the columns of a cursor that has no lease, and can be claimed from p_at on.
create or replace function queen.cursor_unleased_v1(p_at timestamptz)
returns table (
    batch_end bigint,
    worker_id text,
    lease_expires_at timestamptz,
    lease_acquired_at timestamptz,
    handoff_from bigint,
    released_at timestamptz
)
language sql immutable
as $$
    select null::bigint, null::text, null::timestamptz, null::timestamptz, null::bigint, p_at;
$$;
