-- queue_has_retention_v1: whether any period or size limit of a queue deletes messages.
create or replace function queen.queue_has_retention_v1(p_queue queen.queues)
returns boolean
language sql immutable
as $$
    select p_queue.max_wait_time_seconds > 0
        or queen.queue_byte_limit_v1(p_queue) > 0
        or p_queue.retention_enabled
        and (p_queue.retention_seconds > 0 or p_queue.completed_retention_seconds > 0);
$$;
