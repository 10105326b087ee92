-- reader_start_warnings_v1: the sources to which the `start` of a configure call cannot apply.
--
-- Parameters: p_sent  the call's options
-- Returns:    a JSON array of texts
-- Algorithm:  a service may send `start` at each of its own starts, so a call that copies by the
--             same rules as before gets no warning.
-- Tables:     queues, log_catalog (read)
-- Locks:      none
create or replace function queen.reader_start_warnings_v1(
    p_old queen.queues, p_new queen.queues, p_sent jsonb
)
returns jsonb
language plpgsql stable
as $$
begin
    if p_sent ->> 'start' is distinct from 'all' then
        return '[]';
    end if;
    return to_jsonb(array(
        select format(
            'start all does not apply to "%s", which is a source already; to copy its earlier '
            'messages, seek the reader''s group there back',
            left(listed.name, 64))
        from queen.reader_sources_v1(p_new) as listed
        join queen.reader_sources_v1(p_old) as earlier on earlier.name = listed.name
        join queen.queues source on source.name = listed.stored_name
        where exists (select from queen.log_catalog_page_v1(source.id, '', 1))
          and (p_old.reads_start, earlier.condition, p_old.reads_partition_by, p_old.reads_dedup_by)
              is distinct from
              (p_new.reads_start, listed.condition, p_new.reads_partition_by, p_new.reads_dedup_by)
    ));
end
$$;
