-- queue_filters_v1: the filtered groups of a queue, as a queue file describes them.
--
-- Returns:    condition  in the text form; NULL = it has been removed
--             start      all, or NULL for the default
--             conflation true, or NULL for the default
-- Tables:     queues, consumer_groups_metadata (read)
-- Locks:      none
create or replace function queen.queue_filters_v1(p_queue_id uuid)
returns table (name text, condition text, start text, conflation boolean)
language sql stable
as $$
    select hidden.filter_group, hidden.reads_where, nullif(hidden.reads_start, 'now'),
           nullif(metadata.conflation, false)
    from queen.queues hidden
    left join queen.group_metadata_v1(hidden.id, hidden.filter_group) as metadata on true
    where hidden.filter_of = p_queue_id;
$$;
