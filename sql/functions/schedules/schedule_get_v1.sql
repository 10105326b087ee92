-- schedule_get_v1: one schedule.
--
-- Returns:    its row, or none
-- Tables:     schedules (read)
-- Locks:      none
create or replace function queen.schedule_get_v1(p_queue text, p_key text)
returns setof queen.schedules
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select * from queen.schedules s where s.queue = p_queue and s.key = p_key;
$$;
