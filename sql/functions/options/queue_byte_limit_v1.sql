-- queue_byte_limit_v1: the retentionBytes that is in effect for a queue; 0 = none.
create or replace function queen.queue_byte_limit_v1(p_queue queen.queues)
returns bigint
language sql immutable
as $$
    select case when p_queue.retention_enabled then coalesce(p_queue.retention_bytes, 0) else 0 end;
$$;
