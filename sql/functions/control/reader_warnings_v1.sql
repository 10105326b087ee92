-- reader_warnings_v1: the stored messages that retention may delete because of a new intake.
--
-- Parameters: p_inherits  reader_options_meant_v1 has supplied the retention
-- Returns:    a JSON array of texts
-- Tables:     queues, log_groups, log_catalog (read)
-- Locks:      none
create or replace function queen.reader_warnings_v1(
    p_old queen.queues, p_new queen.queues, p_inherits boolean
)
returns jsonb
language plpgsql stable
as $$
begin
    if p_new.reads_from is null or p_new.reads_from = p_old.reads_from then
        return '[]';
    end if;
    return to_jsonb(array(
        select 'the queue has taken the retention of its first source, which also applies to the '
               'messages that it holds; to keep them all, set retentionEnabled to false and '
               'maxWaitTimeSeconds to 0'
        where p_inherits
          and not queen.queue_has_retention_v1(p_old)
          and exists (select from queen.log_catalog_page_v1(p_new.id, '', 1))
        union all
        select format(
            'the reader is the only group of "%s", so completedRetentionSeconds there now '
            'deletes all that it has passed, copied or not',
            left(added.name, 64))
        from queen.reader_sources_v1(p_new) as added
        join queen.queues source on source.name = added.stored_name
        where added.name not in (select kept.name from queen.reader_sources_v1(p_old) as kept)
          and source.retention_enabled
          and source.completed_retention_seconds > 0
          and exists (select from queen.log_catalog_page_v1(source.id, '', 1))
          and (select count(*) from queen.log_groups where log_groups.queue_id = source.id) = 1
    ));
end
$$;
