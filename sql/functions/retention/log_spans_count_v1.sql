-- log_spans_count_v1: brings the spans of one partition up to date (README.md).
--
-- Parameters: p_max_segments  most new segments to count. What was deleted is always taken off.
-- Returns:    added        the change in the partition's bytes
--             is_complete  no segment is left to count
-- Algorithm:  it takes no lock. A deletion that commits meanwhile adds a row to log_recounts, so
--             the partition is counted again.
-- Tables:     log_partitions, log_segments (read), log_spans (delete, update, insert)
-- Locks:      none; the caller has the turn (age_limits_turn_v1)
create or replace function queen.log_spans_count_v1(
    p_queue_id uuid,
    p_partition_id uuid,
    p_max_segments int,
    out added bigint,
    out is_complete boolean
)
language plpgsql
as $$
declare
    c_span_segments constant int := 64;
    v_start bigint;
    v_last_offset bigint;
    v_span queen.log_spans;
    v_next bigint;
    v_room int;
    v_bytes bigint;
begin
    select part.log_start, part.last_offset
    into v_start, v_last_offset
    from queen.log_partition_v1(p_partition_id) as part;
    v_start := coalesce(v_start, 9223372036854775807); -- the partition is gone

    -- 1. Drop the spans that have lost all their segments.
    with dropped as (
        delete from queen.log_spans span
        where span.queue_id = p_queue_id
          and span.partition_id = p_partition_id
          and span.end_offset < v_start
        returning span.bytes
    )
    select -coalesce(sum(dropped.bytes), 0) into added from dropped;

    -- 2. Count the first span again if it has lost some.
    select *
    into v_span
    from queen.log_spans span
    where span.queue_id = p_queue_id
      and span.partition_id = p_partition_id
      and span.end_offset >= v_start
    order by span.end_offset
    limit 1;
    if v_span.base_offset < v_start then
        update queen.log_spans span
        set (base_offset, segments, bytes) = (
            select v_start, count(*), coalesce(sum(length(segment.blob)), 0)
            from queen.log_segments segment
            where segment.partition_id = p_partition_id
              and segment.base_offset between v_start and v_span.end_offset
        )
        where span.queue_id = p_queue_id
          and span.partition_id = p_partition_id
          and span.end_offset = v_span.end_offset
        returning added + span.bytes - v_span.bytes into added;
    end if;

    -- 3. Fill the last span with new segments, and then further spans.
    select *
    into v_span
    from queen.log_spans span
    where span.queue_id = p_queue_id and span.partition_id = p_partition_id
    order by span.end_offset desc
    limit 1;
    v_next := greatest(v_span.end_offset + 1, v_start);
    v_room := coalesce(c_span_segments - v_span.segments, 0);
    is_complete := (v_next <= v_last_offset) is not true;
    if is_complete then
        return;
    end if;
    with fresh as materialized (
        select ceil((segment.place - v_room)::numeric / c_span_segments) as span_number,
               min(segment.base_offset) as base_offset,
               max(segment.end_offset) as end_offset,
               count(*) as segments,
               sum(segment.bytes) as bytes
        from (
            select stored.base_offset, stored.end_offset, length(stored.blob) as bytes,
                   row_number() over (order by stored.base_offset rows unbounded preceding) as place
            from queen.log_segments stored
            where stored.partition_id = p_partition_id and stored.base_offset >= v_next
            order by stored.base_offset
            limit p_max_segments
        ) as segment
        group by 1
    ), extended as (
        update queen.log_spans span
        set end_offset = fresh.end_offset,
            segments = span.segments + fresh.segments,
            bytes = span.bytes + fresh.bytes
        from fresh
        where fresh.span_number = 0
          and span.queue_id = p_queue_id
          and span.partition_id = p_partition_id
          and span.end_offset = v_span.end_offset
    ), begun as (
        insert into queen.log_spans (
            queue_id, partition_id, base_offset, end_offset, segments, bytes)
        select p_queue_id, p_partition_id, fresh.base_offset, fresh.end_offset, fresh.segments,
               fresh.bytes
        from fresh
        where fresh.span_number > 0
    )
    select coalesce(sum(fresh.bytes), 0), coalesce(sum(fresh.segments), 0) < p_max_segments
    into v_bytes, is_complete
    from fresh;
    added := added + v_bytes;
end
$$;
