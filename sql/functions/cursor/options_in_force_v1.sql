-- options_in_force_v1: the options that apply to a group in a queue: its own, or else the queue's.
--
-- Parameters: p_group  NULL = a group without options
-- Algorithm:  every rule about a group reads its options here, one field at a time. PostgreSQL
--             inlines the call and computes only that field, from the row that the caller has read.
create or replace function queen.options_in_force_v1(p_queue queen.queues, p_group text)
returns queen.options_in_force
language sql immutable
as $$
    select row(
        coalesce((p_queue.group_overrides -> p_group -> 'lease_time')::int, p_queue.lease_time),
        coalesce((p_queue.group_overrides -> p_group -> 'retry_limit')::int, p_queue.retry_limit),
        coalesce(p_queue.group_overrides -> p_group ->> 'retry_mode', p_queue.retry_mode),
        coalesce(p_queue.group_overrides -> p_group ->> 'retry_scope', p_queue.retry_scope),
        coalesce((p_queue.group_overrides -> p_group -> 'retry_delay')::int, p_queue.retry_delay),
        coalesce(
            (p_queue.group_overrides -> p_group -> 'retry_backoff')::int,
            p_queue.retry_backoff),
        coalesce(
            (p_queue.group_overrides -> p_group -> 'retry_delay_max')::int,
            p_queue.retry_delay_max),
        coalesce(
            (p_queue.group_overrides -> p_group -> 'max_deliveries')::int,
            p_queue.max_deliveries),
        coalesce(
            (p_queue.group_overrides -> p_group -> 'max_concurrency')::int,
            p_queue.max_concurrency),
        nullif(
            coalesce(p_queue.group_overrides -> p_group -> 'rate_limit', p_queue.rate_limit),
            'null'))::queen.options_in_force;
$$;
