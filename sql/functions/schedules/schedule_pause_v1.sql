-- schedule_pause_v1: pauses or resumes a schedule. It waits for a tick that is being pushed, so
-- none follows a pause.
--
-- Parameters: p_updated_at  of the schedule as the caller has read it
--             p_next_at     its first tick after the pause; NULL = pause it
-- Returns:    the row; none if it has changed or gone. The caller then looks again.
-- Algorithm:  a paused schedule is put off for ever, which hides it from the keepers.
--             Its next_at stays, because an interval counts from there.
-- Tables:     schedules (update)
-- Locks:      its row
create or replace function queen.schedule_pause_v1(
    p_queue text, p_key text, p_updated_at timestamptz, p_next_at timestamptz
)
returns setof queen.schedules
language sql
set enable_seqscan = off set enable_bitmapscan = off
as $$
    update queen.schedules s
    set paused = p_next_at is null,
        retry_at = case when p_next_at is null then timestamptz 'infinity' end,
        next_at = coalesce(p_next_at, s.next_at),
        attempts = 0,
        last_error = null,
        awaits_key = false,
        updated_at = clock_timestamp()
    where s.queue = p_queue and s.key = p_key and s.updated_at = p_updated_at
    returning s.*;
$$;
