-- sqs_queue_tags_v1: the answer to ListQueueTags, as text; NULL = no such queue.
--
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.sqs_queue_tags_v1(p_queue text)
returns text
language sql stable
as $$
    select jsonb_strip_nulls(jsonb_build_object('Tags', nullif(q.sqs -> 'tags', '{}')))::text
    from queen.queues q
    where q.name = p_queue;
$$;
