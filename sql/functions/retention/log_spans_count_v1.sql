-- log_spans_count_v1: brings the spans of some partitions up to date (README.md).
--
-- Parameters: p_max_segments  most new segments to count in each. What was deleted is always taken
--                 off.
-- Returns:    added       the change in their bytes
--             unfinished  those with segments left to count; NULL = none
-- Algorithm:  it takes no lock. A deletion that commits meanwhile adds a row to log_recounts, so
--             the partition is counted again.
-- Tables:     log_partitions, log_segments (read), log_spans (delete, update, insert)
-- Locks:      none; the caller has the turn (age_limits_turn_v1)
create or replace function queen.log_spans_count_v1(
    p_queue_id uuid,
    p_partition_ids uuid[],
    p_max_segments int,
    out added bigint,
    out unfinished uuid[]
)
language plpgsql
as $$
declare
    c_span_segments constant int := 64;
    c_gone constant bigint := 9223372036854775807; -- the start of a partition that is deleted
    v_ids uuid[];
    v_starts bigint[];
    v_last_offsets bigint[];
begin
    select array_agg(given.id), array_agg(coalesce(part.log_start, c_gone)),
           array_agg(part.last_offset)
    into v_ids, v_starts, v_last_offsets
    from (select distinct unnest(p_partition_ids)) as given (id)
    left join lateral queen.log_partition_v1(given.id) as part on true;

    -- 1. Drop the spans that have lost all their segments, and count a first span again if it has
    --    lost some.
    with dropped as (
        delete from queen.log_spans span
        where span.ctid = any (array(
            select passed.ctid
            from unnest(v_ids, v_starts) as part (id, start)
            cross join lateral (
                select stored.ctid
                from queen.log_spans stored
                where stored.queue_id = p_queue_id
                  and stored.partition_id = part.id
                  and stored.end_offset < part.start
                offset 0
            ) as passed
        ))
        returning span.bytes
    ), shortened as (
        update queen.log_spans span
        set (base_offset, segments, bytes) = (
            select part.start, count(*), coalesce(sum(length(segment.blob)), 0)
            from queen.log_segments segment
            where segment.partition_id = part.id
              and segment.base_offset between part.start and span.end_offset
        )
        from unnest(v_ids, v_starts) as part (id, start)
        cross join lateral (
            select stored.ctid, stored.base_offset, stored.bytes
            from queen.log_spans stored
            where stored.queue_id = p_queue_id
              and stored.partition_id = part.id
              and stored.end_offset >= part.start
            order by stored.end_offset
            limit 1
        ) as first
        where span.ctid = first.ctid and first.base_offset < part.start
        returning span.bytes - first.bytes as bytes
    )
    select (select coalesce(sum(shortened.bytes), 0) from shortened)
           - (select coalesce(sum(dropped.bytes), 0) from dropped)
    into added;

    -- 2. Fill each last span with new segments, and then further spans.
    with fresh as materialized (
        select part.id, last.ctid as last_span, counted.*
        from unnest(v_ids, v_starts, v_last_offsets) as part (id, start, last_offset)
        left join lateral (
            select stored.ctid, stored.end_offset, c_span_segments - stored.segments as room
            from queen.log_spans stored
            where stored.queue_id = p_queue_id and stored.partition_id = part.id
            order by stored.end_offset desc
            limit 1
        ) as last on true
        cross join lateral (
            select (segment.place - coalesce(last.room, 0) + c_span_segments - 1) / c_span_segments
                       as span_number,
                   min(segment.base_offset) as base_offset,
                   max(segment.end_offset) as end_offset,
                   count(*) as segments,
                   sum(segment.bytes) as bytes,
                   max(segment.place) = p_max_segments as may_have_more
            from (
                select stored.base_offset, stored.end_offset, length(stored.blob) as bytes,
                       row_number() over (order by stored.base_offset rows unbounded preceding)
                           as place
                from queen.log_segments stored
                where stored.partition_id = part.id
                  and stored.base_offset >= greatest(last.end_offset + 1, part.start)
                  and greatest(last.end_offset + 1, part.start) <= part.last_offset
                order by stored.base_offset
                limit p_max_segments
            ) as segment
            group by 1
        ) as counted
    ), extended as (
        update queen.log_spans span
        set end_offset = fresh.end_offset,
            segments = span.segments + fresh.segments,
            bytes = span.bytes + fresh.bytes
        from fresh
        where fresh.span_number = 0 and span.ctid = fresh.last_span
    ), begun as (
        insert into queen.log_spans (
            queue_id, partition_id, base_offset, end_offset, segments, bytes)
        select p_queue_id, fresh.id, fresh.base_offset, fresh.end_offset, fresh.segments,
               fresh.bytes
        from fresh
        where fresh.span_number > 0
    )
    select added + coalesce(sum(fresh.bytes), 0),
           array_agg(fresh.id) filter (where fresh.may_have_more)
    into added, unfinished
    from fresh;
end
$$;
