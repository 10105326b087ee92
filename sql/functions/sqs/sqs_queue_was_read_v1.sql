-- sqs_queue_was_read_v1: whether a queue has delivered a message to one of its groups, has been
-- fetched from, or is the source of a reading queue.
--
-- Algorithm:  a cursor does not record which protocol has moved it, so any movement counts.
-- Tables:     queue_fetches, queue_sources, log_groups, log_totals, log_work, log_consumers (read)
-- Locks:      none
create or replace function queen.sqs_queue_was_read_v1(p_queue_id uuid)
returns boolean
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
begin
    return exists (select from queen.queue_fetches f where f.queue_id = p_queue_id)
        or exists (select from queen.queue_sources link where link.source_id = p_queue_id)
        or exists (
            select
            from queen.log_groups g, queen.log_totals_v1(p_queue_id, g.id) as t
            where g.queue_id = p_queue_id and (t.has_consumed or t.active_at is not null)
        )
        or exists (
            select
            from queen.log_groups g,
                 queen.log_listed_v1(p_queue_id, 0) as a,
                 queen.log_cursor_v1(a.partition_id, g.consumer_group) as c
            where g.queue_id = p_queue_id
              and (c.total_consumed > 0 or queen.cursor_active_at_v1(c, now()) is not null)
        );
end
$$;
