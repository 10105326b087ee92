-- schedule_hold_v1: keeps a schedule from being replaced or deleted while the caller pushes its
-- message.
--
-- Parameters: p_updated_at  of the schedule as the caller has read it
-- Returns:    its queue; no row if it has changed or gone
-- Tables:     schedules (read)
-- Locks:      its row KEY SHARE
create or replace function queen.schedule_hold_v1(
    p_queue text, p_key text, p_updated_at timestamptz
)
returns setof text
language sql
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select s.queue
    from queen.schedules s
    where s.queue = p_queue and s.key = p_key and s.updated_at = p_updated_at
    for key share;
$$;
