-- sqs_queue_attributes_v1: the attributes of sqs_attributes_v1 that a queue has, as an object of
-- strings.
--
-- Algorithm:  leaseTime cannot be 0, so that timeout is stored beside a leaseTime of 1.
--             A queue that keeps its messages for ever has no MessageRetentionPeriod.
create or replace function queen.sqs_queue_attributes_v1(p_queue queen.queues)
returns jsonb
language plpgsql stable
as $$
declare
    c_stored constant jsonb := p_queue.sqs -> 'attributes';
    c_fifo constant boolean := queen.sqs_is_fifo_v1(p_queue);
    c_seconds constant int := (queen.options_in_force_v1(p_queue, '__QUEUE_MODE__')).lease_time;
begin
    return jsonb_strip_nulls(
        (
            select jsonb_object_agg(a.name, coalesce(c_stored ->> a.name, a.usual))
            from queen.sqs_attributes_v1() as a
            where c_fifo or not a.is_fifo
        )
            || jsonb_build_object(
                'VisibilityTimeout', case
                    when c_seconds = 1 and c_stored ? 'VisibilityTimeout' then 0
                    else c_seconds
                end::text,
                'MessageRetentionPeriod', least(
                    nullif(p_queue.retention_seconds * p_queue.retention_enabled::int, 0),
                    nullif(p_queue.max_wait_time_seconds, 0))::text,
                'SqsManagedSseEnabled', p_queue.encryption_enabled::text,
                'FifoQueue', nullif(c_fifo, false)::text)
            || case
                when queen.sqs_is_ordered_v1(p_queue)
                    then jsonb_build_object('DelaySeconds', p_queue.delayed_processing::text)
                else '{}'
            end);
end
$$;
