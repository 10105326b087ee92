-- cursor_consumed_at_v1: when an ack last completed a message of an ordered cursor, or made a dead
-- letter; NULL = never.
--
-- Algorithm:  the common acks write their time only to released_at. Other updates store the time
--             with cursor_consumption_v1, and it holds until total_consumed changes.
create or replace function queen.cursor_consumed_at_v1(
    p_cursor queen.log_consumers, p_now timestamptz
)
returns timestamptz
language sql immutable
as $$
    select case
        when (p_cursor.consumption).total = p_cursor.total_consumed then (p_cursor.consumption).at
        when p_cursor.total_consumed > 0
            then least(
                p_now,
                greatest(p_cursor.created_at, p_cursor.released_at, (p_cursor.consumption).at))
    end;
$$;
