-- batch_dies_whole_v1: whether the first nack of a whole batch makes a dead letter of each of its
-- messages.
create or replace function queen.batch_dies_whole_v1(p_queue queen.queues)
returns boolean
language sql immutable
as $$
    select p_queue.retry_limit = 0 and p_queue.retry_mode = 'later';
$$;
