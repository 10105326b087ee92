-- log_oversized_v1: what to do about messages that exceed a queue's size limit by themselves.
--
-- Returns:    partition_ids, end_offsets  aligned: what to delete first; NULL = nothing
--             excused_bytes  of those that stay for now, and must not push other messages out
-- Algorithm:  README.md. Such a message is a segment of its own, and lies in a span that exceeds
--             the limit too.
-- Tables:     log_spans, log_segments, log_partitions (read)
-- Locks:      none
create or replace function queen.log_oversized_v1(
    p_queue queen.queues,
    p_max_segments int,
    out partition_ids uuid[],
    out end_offsets bigint[],
    out excused_bytes bigint
)
language plpgsql stable
as $$
declare
    c_most_excused constant int := 8;
begin
    with oversized as (
        select span.partition_id, segment.end_offset, segment.bytes
        from (
            select *
            from queen.log_spans
            where log_spans.queue_id = p_queue.id and log_spans.bytes > p_queue.retention_bytes
            order by log_spans.bytes desc
            limit c_most_excused + 1
        ) as span
        cross join lateral (
            select stored.end_offset, length(stored.blob) as bytes
            from queen.log_segments stored
            where stored.partition_id = span.partition_id
              and stored.base_offset between span.base_offset and span.end_offset
              and stored.end_offset = stored.base_offset
              and length(stored.blob) > p_queue.retention_bytes
            order by stored.base_offset
        ) as segment
        limit c_most_excused + 1
    ), judged as (
        select oversized.*,
               count(*) over () > c_most_excused as are_many,
               oversized.end_offset = part.log_start as is_oldest,
               queen.log_spared_until_v1(
                   oversized.end_offset, part.last_offset, p_queue.retention_keep_last)
                   is not null as is_spared
        from oversized, queen.log_partition_v1(oversized.partition_id) as part
    )
    select array_agg(judged.partition_id) filter (where due.end_offset is not null),
           array_agg(due.end_offset) filter (where due.end_offset is not null),
           coalesce(sum(judged.bytes) filter (where not judged.are_many), 0)
    into partition_ids, end_offsets, excused_bytes
    from judged
    cross join lateral (
        select max(front.end_offset) as end_offset
        from (
            select stored.end_offset
            from queen.log_segments stored
            where (judged.is_oldest or judged.are_many) and not judged.is_spared
              and stored.partition_id = judged.partition_id
              and stored.base_offset <= judged.end_offset
            order by stored.base_offset
            limit p_max_segments
        ) as front
    ) as due;
end
$$;
