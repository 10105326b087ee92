-- queue_cleanup_json_v1: how far a queue's cleanup has come.
--
-- Parameters: p_partitions  of the queue
-- Returns:    NULL = none is under way
-- Tables:     log_walks (read)
-- Locks:      none
create or replace function queen.queue_cleanup_json_v1(p_queue queen.queues, p_partitions bigint)
returns json
language sql stable
as $$
    select json_build_object(
        'clearing', p_queue.cleared_before is not null,
        'removedGroups', array(
            select removed.name
            from unnest(p_queue.removed_groups) as removed (name)
            where queen.group_is_visible_v1(removed.name)
        ),
        'partitionsDone', least(w.passed, p_partitions),
        'partitions', p_partitions)
    from queen.log_walks w
    where w.queue_id = p_queue.id and w.group_id = 0;
$$;
