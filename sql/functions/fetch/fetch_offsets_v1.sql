-- fetch_offsets_v1: answers POST /api/v1/fetch/offsets: the first retained message at or after a
-- time.
--
-- Parameters: p_entries  an array of {queue, partition, timestamp}
-- Tables:     queues, log_partitions, log_segments (read)
-- Locks:      none
create or replace function queen.fetch_offsets_v1(p_entries jsonb)
returns text
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select format(
        '{"entries":[%s]}',
        string_agg(
            format(
                '{"queue":%s,"partition":%s,"offset":%s,"ts":%s,"highWatermark":%s'
                ',"logStartOffset":%s,"partitionId":%s%s}',
                to_json(queen.name_plain_v1(e.entry ->> 'queue')),
                e.entry -> 'partition', coalesce(s.base_offset::text, 'null'),
                queen.time_text_v1(s.created_at), b.high, b.log_start,
                coalesce(to_json(b.partition_id), 'null'),
                ',"error":"' || b.error || '"'),
            ',' order by e.ord))
    from jsonb_array_elements(p_entries) with ordinality as e (entry, ord)
    cross join lateral queen.fetch_bounds_v1(e.entry ->> 'queue', e.entry ->> 'partition') as b
    left join lateral (
        select x.*
        from (
            select b.partition_id
            union all
            select queen.partitions_named_v1(b.queue_id, 'Default')
            where b.log_start < b.first_offset
        ) as u (id)
        cross join lateral queen.log_offset_at_v1(
            u.id, (e.entry ->> 'timestamp')::timestamptz) as o (before)
        cross join lateral (
            select y.base_offset, y.created_at
            from queen.log_segments y
            where y.partition_id = u.id
              and y.base_offset > o.before
              and y.base_offset >= b.log_start
            order by y.base_offset
            limit 1
        ) as x
        order by x.base_offset
        limit 1
    ) as s on true;
$$;
