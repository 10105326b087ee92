-- log_cleanup_begin_v1: starts a queue's cleanup, or starts it again from the first partition.
--
-- Tables:     log_walks (insert, update)
-- Locks:      the log_walks row; the caller holds the queue FOR NO KEY UPDATE
create or replace function queen.log_cleanup_begin_v1(p_queue_id uuid)
returns void
language sql
as $$
    insert into queen.log_walks (queue_id, group_id) values (p_queue_id, 0)
    on conflict (queue_id, group_id) do update set next_id = default, passed = default;
$$;
