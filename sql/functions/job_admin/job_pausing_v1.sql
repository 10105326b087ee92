-- job_pausing_v1: the message that waits for its retry in an ordered cursor. It is retrying
-- until the cursor's released_at, although it has no row.
--
-- Parameters: p_cursor, p_committed  of job_position_v1
-- Returns:    its offset; NULL = the cursor is in no retry pause
create or replace function queen.job_pausing_v1(
    p_cursor queen.log_consumers, p_committed bigint, p_now timestamptz
)
returns bigint
language sql stable
as $$
    select pausing from queen.cursor_state_v1(p_cursor, p_committed, p_now);
$$;
