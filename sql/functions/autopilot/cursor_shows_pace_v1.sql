-- cursor_shows_pace_v1: whether a finished cursor must stay in the work list for
-- log_pop_autopilot_v1. Never NULL.
--
-- It stays for a tenth of a batch's time, which covers the moment between a consumer's ack and its
-- next pop.
create or replace function queen.cursor_shows_pace_v1(
    p_cursor queen.log_consumers, p_now timestamptz
)
returns boolean
language sql immutable
as $$
    select case
        when (p_cursor.sizing).seconds is null then false
        else (abs(extract(epoch from p_now - p_cursor.released_at))
                  < queen.batch_seconds_v1((p_cursor.sizing).seconds) / 10) is true
    end;
$$;
