-- cursor_active_at_v1: when a cursor was last claimed, acked or released; NULL = never.
create or replace function queen.cursor_active_at_v1(
    p_cursor queen.log_consumers, p_now timestamptz
)
returns timestamptz
language sql immutable
as $$
    select greatest(
        p_cursor.lease_acquired_at,
        case when p_cursor.released_at > p_now then p_now else p_cursor.released_at end);
$$;
