-- cursor_consumption_v1: a cursor's column `consumption`, for an update after which released_at is
-- not the time of the last ack.
--
-- Parameters: p_count  what the update adds to total_consumed
--             p_acked  it completes a message or makes a dead letter; else the earlier time stays
create or replace function queen.cursor_consumption_v1(
    p_cursor queen.log_consumers, p_now timestamptz, p_count bigint default 0,
    p_acked boolean default false
)
returns queen.consumption
language sql immutable
as $$
    select case
        when p_cursor.total_consumed + p_count > 0
            then row(
                p_cursor.total_consumed + p_count,
                case
                    when p_acked then p_now
                    else queen.cursor_consumed_at_v1(p_cursor, p_now)
                end)::queen.consumption
    end;
$$;
