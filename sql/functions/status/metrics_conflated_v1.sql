-- metrics_conflated_v1: measures how many messages conflation passes over in each queue.
--
-- Parameters: p_since  the last measurement; NULL = a minute ago
--             p_queues  it keeps so many, with the highest rates
-- Returns:    an object of messages per minute, by queue id
-- Tables:     log_conflations (delete)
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
        select queue_id, sum(messages) as messages
        from taken
        group by queue_id
        order by sum(messages) desc, queue_id
        limit p_queues
    ) as busiest,
         coalesce(extract(epoch from clock_timestamp() - p_since), 60) as seconds;
$$;
