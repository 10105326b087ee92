-- log_dedup_window_v1: the longest dedup window of all queues, in seconds; at least that of the next queue
-- that a push creates.
--
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.log_dedup_window_v1()
returns int
language sql stable
as $$
    select greatest(3600, max(q.dedup_window_seconds)) from queen.queues q;
$$;
