-- reader_merge_cause_v1: why a reading queue may drop a match for the id of another message.
--
-- Returns:    a clause; NULL if its options show no such risk, or its owner has chosen dedupBy
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.reader_merge_cause_v1(p_reader queen.queues)
returns text
language plpgsql stable
as $$
begin
    if p_reader.reads_from is null
        or p_reader.reads_dedup_by is not null
        or p_reader.dedup_window_seconds = 0
    then
        return null;
    end if;
    return case
        when not queen.reader_keeps_partition_v1(p_reader)
            then 'the reader merges the partitions of its sources'
        when jsonb_array_length(p_reader.reads_from) > 1 then 'the reader merges several sources'
        when exists (
            select
            from queen.reader_sources_v1(p_reader) as listed
            join queen.queues source on source.name = listed.stored_name
            where source.dedup_window_seconds < p_reader.dedup_window_seconds
        ) then 'the reader has a longer dedup window than its source'
    end;
end
$$;
