-- feed_head_v1: the first segment of a partition that has no position; no row if all have one.
--
-- Tables:     feed_entries, log_partitions, log_segments (read)
-- Locks:      none
create or replace function queen.feed_head_v1(p_partition_id uuid)
returns table (queue_id uuid, base_offset bigint, created_at timestamptz)
language sql stable
as $$
    select part.queue_id, head.base_offset, head.created_at
    from queen.log_partition_v1(p_partition_id) as part
    left join lateral (
        select entry.end_offset
        from queen.feed_entries entry
        where entry.partition_id = part.id and entry.end_offset >= part.log_start
        order by entry.end_offset desc
        limit 1
    ) as numbered on true
    cross join lateral (
        select segment.base_offset, segment.created_at
        from queen.log_segments segment
        where segment.partition_id = part.id
          and segment.base_offset >= coalesce(numbered.end_offset + 1, part.log_start)
        order by segment.base_offset
        limit 1
    ) as head;
$$;
