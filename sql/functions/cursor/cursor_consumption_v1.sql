-- cursor_consumption_v1: a cursor's column `consumption`, for an update that sets released_at to
-- anything but the time at which messages were consumed.
create or replace function queen.cursor_consumption_v1(
    p_cursor queen.log_consumers, p_now timestamptz
)
returns queen.consumption
language sql immutable
as $$
    select case
        when p_cursor.total_consumed > 0
            then row(
                p_cursor.total_consumed,
                queen.cursor_consumed_at_v1(p_cursor, p_now))::queen.consumption
    end;
$$;
