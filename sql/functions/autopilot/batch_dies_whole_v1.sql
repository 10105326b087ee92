-- batch_dies_whole_v1: whether the first nack of a whole batch gives up messages that may be sound:
-- the first of each partition, or all under retryMode "later".
create or replace function queen.batch_dies_whole_v1(p_queue queen.queues, p_group text)
returns boolean
language sql immutable
as $$
    select (queen.options_in_force_v1(p_queue, p_group)).retry_limit = 0;
$$;
