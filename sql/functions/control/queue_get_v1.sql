-- queue_get_v1: one queue with its options and partitions, live.
--
-- Parameters: p_queue
--             p_limit, p_offset  of its partitions, by name; the totals are over all
-- Returns:    the answer of GET /api/v1/resources/queues/:queue (contract 2, section 1), as text; NULL = no
--             such queue
-- Tables:     queues, queue_usage, those of queue_load_v1, queue_is_subscribed_v1, queue_retained_v1 and queue_route_json_v1 (read)
-- Locks:      none
create or replace function queen.queue_get_v1(p_queue text, p_limit int, p_offset int)
returns text
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select queen.json_extend_v1(queen.json_extend_v1(queen.json_extend_v1(json_build_object(
        'id', q.id, 'name', queen.name_plain_v1(q.name), 'namespace', q.namespace, 'task', q.task,
        'createdAt', queen.time_text_v1(q.created_at)::json,
        'options', queen.queue_options_json_v1(
            q, case when queen.scope_is_consumer_v1() then array['from'] else '{}' end),
        'partitions', coalesce(l.partitions, '[]'),
        'totals', queen.json_extend_v1(
            queen.load_json_v1(t.total, t.pending, t.processing, t.completed, t.dead),
            (select json_build_object('unread', case when s.subscribed then 0 else coalesce(t.pending, 0) end)
             from queen.queue_is_subscribed_v1(q.id) as s)),
        'retainedBytes', (select r.bytes from queen.queue_retained_v1(q) as r),
        'segments', json_build_object('segments', coalesce(u.segments, 0), 'messages', coalesce(t.total, 0))),
        (select json_build_object('cleanup', c) from queen.queue_cleanup_json_v1(q, t.partitions) as c where c is not null)),
        queen.job_held_json_v1(q.name)),
        queen.json_join_v1(queen.queue_route_json_v1(q), queen.queue_groups_own_json_v1(q)))::text
    from queen.queues q
    left join queen.queue_usage u on u.queue_id = q.id
    left join lateral (select * from queen.queue_load_v1(array[q.id])) as t on true
    cross join lateral (
        select json_agg(json_build_object(
                   'id', p.partition_id, 'name', p.partition,
                   'createdAt', queen.time_text_v1(p.created_at)::json,
                   'stats', queen.load_json_v1(p.total, p.pending, p.processing,
                                               greatest(p.total - p.pending - p.dead, 0), p.dead),
                   'oldestMessage', queen.time_text_v1(p.oldest)::json,
                   'newestMessage', queen.time_text_v1(p.newest)::json) order by p.partition) as partitions
        from queen.log_catalog_page_v1(q.id, '', p_limit, p_offset) as k, queen.partition_shown_load_v1(k.id, q) as p) as l
    where q.name = p_queue;
$$;
