-- dlq_replay_warning_v1: the warning for a single replay that appends to a queue; NULL = none.
--
-- Parameters: p_queue  the stored name
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.dlq_replay_warning_v1(p_queue text)
returns text
language sql stable
as $$
    select 'the queue has retentionKeepLast, and a replayed message becomes the newest of its '
           'partition, so retention may delete the true latest state; onlyFailedGroup appends '
           'nothing'
    from queen.queues
    where queues.name = p_queue and queues.retention_keep_last > 0;
$$;
