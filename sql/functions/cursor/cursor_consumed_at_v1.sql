-- cursor_consumed_at_v1: when an ack last moved an ordered cursor; NULL = never.
--
-- Algorithm:  the ack that ends a batch sets released_at. So do a nack, a seek and others, which
--             first save the time with cursor_consumption_v1. An ack inside a batch stores no
--             time, and counts from the batch's delivery.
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
                greatest(
                    p_cursor.created_at,
                    p_cursor.released_at,
                    case
                        when p_cursor.committed >= p_cursor.attempt_offset
                            then p_cursor.lease_acquired_at
                    end))
    end;
$$;
