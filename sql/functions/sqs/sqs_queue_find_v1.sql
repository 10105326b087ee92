-- sqs_queue_find_v1: what the actions on messages need to know about a queue.
--
-- Returns:    a row as struct sqs_queue describes it, or none
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.sqs_queue_find_v1(p_queue text)
returns table (
    id uuid,
    ordered boolean,
    fifo boolean,
    content_deduplication boolean,
    deduplication_by_group boolean,
    visibility_seconds int,
    delay_seconds int,
    wait_seconds int,
    max_message_bytes int,
    dead_letter_queue text,
    max_receive_count int
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    return query
    select q.id, o.ordered, a ? 'FifoQueue',
           (a ->> 'ContentBasedDeduplication')::boolean is true,
           (lower(a ->> 'DeduplicationScope') = 'messagegroup') is true,
           (a ->> 'VisibilityTimeout')::int,
           case when o.ordered then 0 else (a ->> 'DelaySeconds')::int end,
           (a ->> 'ReceiveMessageWaitTimeSeconds')::int,
           (a ->> 'MaximumMessageSize')::int,
           queen.name_stored_v1(queen.name_tenant_v1(q.name), p.target),
           coalesce(p.max_receive_count::int, 0)
    from queen.queues q,
         queen.sqs_is_ordered_v1(q) as o (ordered),
         queen.sqs_queue_attributes_v1(q) as a,
         queen.sqs_redrive_policy_v1(a ->> 'RedrivePolicy') as p
    where q.name = p_queue and (q.sqs_closed_until > now()) is not true;
end
$$;
