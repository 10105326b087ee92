-- queue_change_add_v1: records a change of a queue that workers learn from their lists
-- (app/worker/core/queue_list.h).
--
-- Tables:     queue_changes (insert)
-- Locks:      none
create or replace function queen.queue_change_add_v1(p_queue text)
returns void
language sql
as $$
    insert into queen.queue_changes (queue_hash) values (hashtextextended(p_queue, 0));
$$;
