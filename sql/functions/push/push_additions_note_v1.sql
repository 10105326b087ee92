-- push_additions_note_v1: records the segments that go to queues with maxSize as additions.
--
-- Parameters: the fields of queen.segments
-- Tables:     log_catalog, queues (read), that of queue_size_add_v1
-- Locks:      none
create or replace function queen.push_additions_note_v1(p_partition_ids uuid[], p_counts int[])
returns void
language plpgsql
as $$
begin
    perform queen.queue_size_add_v1(pushed.queue_id, pushed.messages)
    from (
        select catalog.queue_id, sum(segment.count) as messages
        from unnest(p_partition_ids, p_counts) as segment (partition_id, count),
             queen.log_catalog_v1(segment.partition_id) as catalog
        group by catalog.queue_id
    ) as pushed
    where (
        select queues.max_size > 0
        from queen.queues
        where queues.id = pushed.queue_id
    );
end
$$;
