-- status_queue_v1: one queue and its partitions, live.
--
-- Parameters: p_queue
--             p_limit, p_offset  of its partitions, by name; the totals are over all. A limit of 0 adds partitionCount.
-- Returns:    the answer of GET /api/v1/status/queues/:queue (contract 2, section 8), as text; NULL = no
--             such queue
-- Tables:     queues, those of queue_load_v1 and queue_route_json_v1 (read)
-- Locks:      none
create or replace function queen.status_queue_v1(p_queue text, p_limit int, p_offset int)
returns text
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select queen.json_extend_v1(queen.json_extend_v1(json_build_object(
        'queue', json_build_object(
            'id', q.id, 'name', queen.name_plain_v1(q.name), 'namespace', q.namespace, 'task', q.task, 'priority', q.priority,
            'createdAt', queen.time_text_v1(q.created_at)::json,
            'config', json_build_object('leaseTime', q.lease_time, 'retryLimit', q.retry_limit, 'retryDelay', q.retry_delay,
                                        'ttl', q.ttl, 'maxQueueSize', q.max_size,
                                        'deadLetterQueue', q.dead_letter_queue or q.dlq_after_max_retries)),
        'partitions', coalesce(l.partitions, '[]'),
        'totals', json_build_object('messages', queen.load_json_v1(t.total, t.pending, t.processing, t.completed, t.dead))),
        case when p_limit = 0 then json_build_object('partitionCount', coalesce(t.partitions, 0)) end),
        queen.queue_route_json_v1(q))::text
    from queen.queues q
    left join lateral (select * from queen.queue_load_v1(array[q.id])) as t on true
    cross join lateral (
        select json_agg(json_build_object(
                   'id', p.partition_id, 'name', p.partition, 'createdAt', queen.time_text_v1(p.created_at)::json,
                   'messages', m.load, 'stats', m.load,
                   'cursor', json_build_object('totalConsumed', p.consumed, 'batchesConsumed', 0),
                   'lastActivity', queen.time_text_v1(nullif(p.last_write_at, '-infinity'))::json,
                   'oldestMessage', queen.time_text_v1(p.oldest)::json,
                   'newestMessage', queen.time_text_v1(p.newest)::json) order by p.partition) as partitions
        from queen.log_catalog_page_v1(q.id, '', p_limit, p_offset) as k, queen.partition_shown_load_v1(k.id, q) as p,
             queen.load_json_v1(p.total, p.pending, p.processing, greatest(p.total - p.pending - p.dead, 0), p.dead) as m (load)) as l
    where q.name = p_queue;
$$;
