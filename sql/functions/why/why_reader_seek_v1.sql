-- why_reader_seek_v1: the seek that takes a reading queue past what a keeper could not read.
--
-- Parameters: p_detail  of the obstacle unreadable, as judge_stop() of app/keeper/reader_batch.c
--                 words it. Its end may be cut off.
-- Returns:    no row unless a cursor still stands at that message
--             offset   the next one to read, which is behind the whole segment if that is damaged
--             skipped  the messages that get no copy
-- Tables:     log_groups, those of log_listed_v1, cursor_lag_v1 and log_segments_at_v1 (read)
-- Locks:      none
create or replace function queen.why_reader_seek_v1(p_link queen.queue_sources, p_detail text)
returns table (partition text, "offset" bigint, skipped bigint)
language plpgsql stable strict
rows 1
as $$
declare
    c_parts constant text[] := regexp_match(p_detail, '^offset ([0-9]+): ([^"]*)"(.*)$');
    c_offset constant bigint := c_parts[1];
    c_is_segment constant boolean := c_parts[2] like '%segment%';
    c_quoted constant text := c_parts[3];
begin
    return query
    select backlog.partition, damage.last_offset + 1, damage.last_offset + 1 - c_offset
    from queen.log_groups place
    cross join lateral queen.log_listed_v1(place.queue_id, place.id) as listed
    cross join lateral queen.cursor_lag_v1(listed.partition_id, place.consumer_group) as backlog
    cross join lateral (
        select coalesce(max(segment.end_offset), c_offset) as last_offset
        from queen.log_segments_at_v1(array[listed.partition_id], array[c_offset]) as segment
        where c_is_segment
    ) as damage
    where place.id = p_link.group_id
      and backlog.head = c_offset
      and starts_with(backlog.partition || '"', c_quoted)
    limit 1;
end
$$;
