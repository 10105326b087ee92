-- metrics_conflated_v1: measures how many messages conflation passes over in each queue.
--
-- Parameters: p_since  the last measurement; NULL = a minute ago
--             p_queues  it keeps so many, with the highest rates
-- Returns:    an object of messages per minute, by queue id
-- Tables:     log_conflations (delete), queues (read)
-- Locks:      the deleted rows, which no other function writes
create or replace function queen.metrics_conflated_v1(p_since timestamptz, p_queues int)
returns jsonb
language sql
as $$
    with taken as (
        delete from queen.log_conflations returning queue_id, messages
    )
    select coalesce(jsonb_object_agg(queue_id, ceil(messages * 60 / greatest(seconds, 1))), '{}')
    from (
        select queue.id as queue_id, sum(taken.messages) as messages
        from queen.visible_queues_v1(p_all_tenants => true) as queue
        cross join queen.served_groups_v1(queue) as served
        join taken on taken.queue_id = served.serving_id
        where exists (select from taken)
        group by queue.id
        order by sum(taken.messages) desc, queue.id
        limit p_queues
    ) as busiest,
         coalesce(extract(epoch from clock_timestamp() - p_since), 60) as seconds;
$$;
