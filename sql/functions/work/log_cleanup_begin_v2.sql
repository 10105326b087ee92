-- log_cleanup_begin_v2: starts a queue's cleanup. One that has passed some partitions goes on, and
-- gets another round.
--
-- Parameters: p_group  the group that was removed; NULL = the queue was cleared
-- Tables:     log_walks (insert, update)
-- Locks:      the log_walks row; the caller holds the queue FOR NO KEY UPDATE
create or replace function queen.log_cleanup_begin_v2(p_queue_id uuid, p_group text)
returns void
language sql
as $$
    insert into queen.log_walks as w (queue_id, group_id)
    values (p_queue_id, 0)
    on conflict (queue_id, group_id)
    do update
    set late_groups = array_remove(array_remove(w.late_groups, p_group) || p_group, null),
        late_clear = w.late_clear or p_group is null
    where w.passed > 0;
$$;
