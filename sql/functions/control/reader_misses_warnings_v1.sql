-- reader_misses_warnings_v1: the messages that a reading queue may miss after a configure call.
--
-- Parameters: p_sent  the call's options
-- Returns:    a JSON array of texts
-- Algorithm:  a service may send `start` at each of its own starts, so a call that copies by the
--             same rules as before gets no warning about that.
--             Programs written for 1.1.0 set up an ordered reader of several new sources, and
--             expect no warning. Such a reader gets it once a source has had messages.
-- Tables:     queues, log_catalog (read)
-- Locks:      none
create or replace function queen.reader_misses_warnings_v1(
    p_old queen.queues, p_new queen.queues, p_sent jsonb
)
returns jsonb
language plpgsql stable
as $$
declare
    c_cause constant text := queen.reader_merge_cause_v1(p_new);
    v_used text[]; -- the sources that have partitions
begin
    if p_new.reads_from is null then
        return '[]';
    end if;
    v_used := array(
        select listed.name
        from queen.reader_sources_v1(p_new) as listed
        join queen.queues source on source.name = listed.stored_name
        where exists (select from queen.log_catalog_page_v1(source.id, '', 1))
    );
    return to_jsonb(array(
        select format(
            'note: %s, so it drops a message that has the transactionId of another; set dedupBy '
            'to message to copy them all, or to transactionId if that is what you want',
            c_cause)
        where c_cause is not null
          and (p_sent ? 'from' or queen.reader_merge_cause_v1(p_old) is null)
          and (v_used <> '{}'
               or jsonb_array_length(p_new.reads_from) = 1
               or queen.spread_in_effect_v1(p_new.spread, p_new.lease_scope) < 0)
        union all
        select format(
            'start all does not apply to "%s", which is a source already; to copy its earlier '
            'messages, seek the reader''s group there back',
            left(listed.name, 64))
        from queen.reader_sources_v1(p_new) as listed
        join queen.reader_sources_v1(p_old) as earlier on earlier.name = listed.name
        where p_sent ->> 'start' = 'all'
          and listed.name = any (v_used)
          and (p_old.reads_start, earlier.condition, p_old.reads_partition_by, p_old.reads_dedup_by)
              is distinct from
              (p_new.reads_start, listed.condition, p_new.reads_partition_by, p_new.reads_dedup_by)
    ));
end
$$;
