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
begin
    if (select p_group = any (filtered_groups) from queen.queues where queues.name = p_queue) then
        return queen.name_filter_v1(p_queue, p_group);
    end if;
    return p_queue;
end
$$;
