-- configure_affected_v1: the queues whose messages a change of one queue's options may delete.
--
-- Returns:    for each, its options before and after the change, as they act on its messages
-- Algorithm:  a new reader's group skips what its source holds, unless start is all. If it is the
--             first group there, completedRetentionSeconds then works like an age limit.
--             So the change must not be stored yet.
-- Tables:     queues, log_groups (read)
-- Locks:      none
create or replace function queen.configure_affected_v1(p_old queen.queues, p_new queen.queues)
returns table (is_source boolean, before queen.queues, after queen.queues)
language sql stable
as $$
    select false, p_old, p_new
    union all
    select true, source,
           jsonb_populate_record(
               source, jsonb_build_object('retention_seconds', source.completed_retention_seconds))
    from queen.reader_sources_v1(p_new) as listed
    join queen.queues source on source.name = listed.stored_name
    where p_new.reads_start is distinct from 'all'
      and queen.scope_has_v1(source.name)
      and not exists (select from queen.log_groups where log_groups.queue_id = source.id);
$$;
