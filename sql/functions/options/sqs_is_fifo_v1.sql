-- sqs_is_fifo_v1: whether a queue is a FIFO queue, whose sends need a group and a deduplication id.
create or replace function queen.sqs_is_fifo_v1(p_queue queen.queues)
returns boolean
language sql immutable
as $$
    select queen.sqs_is_ordered_v1(p_queue) and queen.name_plain_v1(p_queue.name) like '%.fifo';
$$;
