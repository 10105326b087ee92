-- fetch_v1: reads segments from given offsets, without a lease, in one snapshot.
--
-- Parameters: p_queues, p_partitions, p_offsets  aligned, one element per entry
--             p_max_bytes    compressed bytes per entry; an entry's first segment may exceed them
--             p_budget       uncompressed bytes of the call; the last segment may exceed them
--             p_max_records  per entry
--             p_partition_ids  aligned: the partition that each offset comes from, or NULL.
--                            Offsets start again at 0 after an erasure or a queue's deletion.
--             p_limits       aligned: fewer records than p_max_records, or NULL
--             p_lasts        aligned: start so many records before the end. The entry's offset is
--                            then NULL.
--             p_previous_ts  aligned: the time of the record before the offset, or NULL
-- Returns:    for each entry in order: its segments, then a row without a blob that has its bounds
--             and error. Each row has the offset at which the entry starts.
-- Tables:     queues, log_partitions, log_segments (read)
-- Locks:      none
create or replace function queen.fetch_v1(
    p_queues text[],
    p_partitions text[],
    p_offsets bigint[],
    p_max_bytes bigint[],
    p_budget bigint,
    p_max_records int,
    p_partition_ids uuid[],
    p_limits int[],
    p_lasts bigint[],
    p_previous_ts timestamptz[]
)
returns table (
    base_offset bigint,
    created_at timestamptz,
    blob bytea,
    log_start bigint,
    high bigint,
    error text,
    partition_id uuid,
    start_offset bigint
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
declare
    i int;
    v_id uuid;
    v_queue_id uuid;
    v_own_from bigint;
    v_first bigint;
    v_end bigint;
    v_bytes bigint;
begin
    for i, v_id, log_start, high, error, v_queue_id, v_own_from in
        select e.ord, b.*
        from unnest(p_queues, p_partitions) with ordinality as e (queue, partition, ord)
        cross join lateral queen.fetch_bounds_v1(e.queue, e.partition) as b
        order by e.ord
    loop
        partition_id := v_id;
        start_offset := coalesce(p_offsets[i], greatest(high - p_lasts[i], log_start));
        -- The entry's id must be this partition's, or that of the one whose offsets it continues.
        if error is null
            and p_partition_ids[i] is not null
            and queen.job_partition_v1(p_partition_ids[i]) is distinct from v_id
            and not exists (
                select
                from queen.partitions_named_v1(v_queue_id, p_partitions[i]) as named (id)
                where v_own_from > 0 and named.id = queen.job_partition_v1(p_partition_ids[i])
            )
        then
            error := 'PARTITION_REPLACED';
        end if;
        if error is null and p_previous_ts[i] is not null and start_offset >= log_start then
            error := queen.fetch_history_check_v1(
                v_queue_id, p_partitions[i], v_id, v_own_from, high, start_offset - 1,
                p_previous_ts[i]);
        end if;
        if error is null and start_offset not between log_start and high then
            error := 'OFFSET_OUT_OF_RANGE';
        end if;
        if error is null and start_offset < high and p_budget > 0 then
            v_id := queen.fetch_holder_v1(v_queue_id, v_id, v_own_from, start_offset);
            v_end := least(
                start_offset + least(p_limits[i], p_max_records),
                case when start_offset < v_own_from then v_own_from end);
            select s.base_offset
            into v_first
            from queen.log_segments s
            where s.partition_id = v_id and s.base_offset <= start_offset
            order by s.base_offset desc
            limit 1;
            v_bytes := 0;
            for base_offset, created_at, blob in
                select s.base_offset, s.created_at, s.blob
                from queen.log_segments s
                where s.partition_id = v_id
                  and s.base_offset >= coalesce(v_first, 0)
                  and s.base_offset < v_end
                order by s.base_offset
            loop
                exit when p_budget <= 0
                    or (v_bytes > 0 and v_bytes + length(blob) > p_max_bytes[i]);
                v_bytes := v_bytes + length(blob);
                p_budget := p_budget - greatest(queen.log_segment_size_v1(blob), length(blob));
                return next;
            end loop;
        end if;
        blob := null;
        return next;
    end loop;
end
$$;
