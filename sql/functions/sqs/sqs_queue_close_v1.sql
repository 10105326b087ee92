-- sqs_queue_close_v1: the first step of DeleteQueue. It hides the queue from SQS for ten seconds.
--
-- Returns:    true; NULL = no such queue
-- Raises:     that of source_delete_check_v1
-- Tables:     queues (update)
-- Locks:      the queues row FOR NO KEY UPDATE
create or replace function queen.sqs_queue_close_v1(p_queue text)
returns boolean
language sql
as $$
    select queen.source_delete_check_v1(p_queue);
    update queen.queues q
    set sqs_closed_until = clock_timestamp() + interval '10 s'
    where q.name = p_queue
    returning true;
$$;
