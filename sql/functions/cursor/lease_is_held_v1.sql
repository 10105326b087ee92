-- lease_is_held_v1: whether the lease with the id p_worker holds the cursor. Never NULL.
create or replace function queen.lease_is_held_v1(
    p_cursor queen.log_consumers, p_worker text, p_now timestamptz
)
returns boolean
language sql immutable
as $$
    select (p_cursor.worker_id = p_worker) is true and queen.lease_is_live_v1(p_cursor, p_now);
$$;
