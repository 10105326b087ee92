-- log_oldest_segments_v1: the oldest segments of a queue that together have p_bytes, as far as one
-- step may look.
--
-- Parameters: p_max_partitions, p_max_segments  in all
-- Returns:    a row for each segment, oldest first. end_offset is NULL for a partition that has
--             nothing more to give, because retentionKeepLast spares its next segment.
-- Algorithm:  it merges the partitions at the front of retention's list. v_times is sorted, and
--             has the time of each one's next segment. So beyond their first segments, it
--             reads only those that it returns, and the successor of each.
-- Tables:     log_catalog, log_partitions, log_segments (read)
-- Locks:      none
create or replace function queen.log_oldest_segments_v1(
    p_queue queen.queues, p_bytes bigint, p_max_partitions int, p_max_segments int
)
returns table (partition_id uuid, end_offset bigint)
language plpgsql stable
as $$
declare
    v_ids uuid[];
    v_times timestamptz[];
    v_offsets bigint[];
    v_unlisted_from timestamptz;
    v_missing bigint := p_bytes;
    v_segment record;
    v_place int;
begin
    -- After a step back of the clock, the list can have an earlier time than the segment.
    select array_agg(front.id order by head.created_at, front.id),
           array_agg(head.created_at order by head.created_at, front.id),
           array_agg(0::bigint),
           case
               when count(*) < p_max_partitions then 'infinity'
               else greatest(max(front.oldest_live_at), min(head.created_at))
           end
    into v_ids, v_times, v_offsets, v_unlisted_from
    from (
        select catalog.id, catalog.oldest_live_at
        from queen.log_catalog catalog
        where catalog.queue_id = p_queue.id and catalog.oldest_live_at is not null
        order by catalog.oldest_live_at
        limit p_max_partitions
    ) as front
    left join lateral queen.log_head_v1(front.id, 0) as stored on true
    cross join coalesce(stored.created_at, front.oldest_live_at) as head (created_at);

    for taken in 1 .. p_max_segments loop
        exit when v_missing <= 0 or (v_times[1] <= v_unlisted_from) is not true;
        partition_id := v_ids[1];
        select segment.end_offset, segment.bytes, successor.created_at as next_at
        into v_segment
        from (
            select stored.end_offset, length(stored.blob) as bytes
            from queen.log_segments stored
            where stored.partition_id = v_ids[1] and stored.base_offset >= v_offsets[1]
            order by stored.base_offset
            limit 1
        ) as segment
        left join lateral (
            select stored.created_at
            from queen.log_segments stored
            where stored.partition_id = v_ids[1] and stored.base_offset > segment.end_offset
            order by stored.base_offset
            limit 1
        ) as successor on true
        where not exists (
            select
            from queen.log_partition_v1(v_ids[1]) as part
            where p_queue.retention_keep_last > 0
              and queen.log_spared_until_v1(
                  segment.end_offset, part.last_offset, p_queue.retention_keep_last) is not null
        );
        -- One that frees more than is missing gets a step of its own. Deleted before the older
        -- ones, it would make room for them to stay.
        exit when v_segment.bytes > v_missing and v_missing < p_bytes;
        end_offset := v_segment.end_offset;
        return next;
        v_missing := v_missing - coalesce(v_segment.bytes, 0);

        v_ids := v_ids[2:];
        v_times := v_times[2:];
        v_offsets := v_offsets[2:];
        continue when v_segment.next_at is null;
        v_place := width_bucket(v_segment.next_at, v_times);
        v_ids := v_ids[:v_place] || partition_id || v_ids[v_place + 1:];
        v_times := v_times[:v_place] || v_segment.next_at || v_times[v_place + 1:];
        v_offsets := v_offsets[:v_place] || (end_offset + 1) || v_offsets[v_place + 1:];
    end loop;
end
$$;
