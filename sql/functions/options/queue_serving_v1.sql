-- queue_serving_v1: the stored name of the queue that has a group's cursors: the hidden queue if
-- the group is filtered, and otherwise p_queue.
--
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queue_serving_v1(p_queue text, p_group text)
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    c_hidden constant text := queen.name_filter_v1(p_queue, p_group);
begin
    return coalesce((select name from queen.queues where queues.name = c_hidden), p_queue);
end
$$;
