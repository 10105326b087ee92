-- sqs_is_ordered_v1: whether a queue leases partitions, so that SQS receives from it as from a FIFO
-- queue.
create or replace function queen.sqs_is_ordered_v1(p_queue queen.queues)
returns boolean
language sql immutable
as $$
    select queen.spread_in_effect_v1(p_queue.spread, p_queue.lease_scope) >= 0;
$$;
