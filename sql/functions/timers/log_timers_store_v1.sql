-- log_timers_store_v1: stores the messages of fired timers or schedules, without deduplication or a
-- size limit.
--
-- Parameters: p_segments, p_blobs  by name, each partition once
-- Returns:    a row per partition, with its number of messages and the offset of the last one
-- Tables:     those of push_partitions_v1 and log_allocate_v1
-- Locks, in order: those of push_partitions_v1 and push_lock_v2
create or replace function queen.log_timers_store_v1(p_segments queen.segments, p_blobs bytea[])
returns table (queue text, partition text, fired bigint, partition_id uuid, last_offset bigint)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    -- A subscript into one of these fields would scan it.
    c_queues constant text[] := p_segments.queues;
    c_partitions constant text[] := p_segments.partitions;
    v_ids uuid[];
    v_limited int[];
begin
    perform queen.push_segments_check_v1(p_segments, p_blobs);
    select resolved.p_ids, resolved.p_limited
    into v_ids, v_limited
    from queen.push_partitions_v1(c_queues, c_partitions, p_segments.counts, true) as resolved;
    perform queen.push_lock_v2(p_segments, v_ids, null);
    return query
    select c_queues[a.ordinal], c_partitions[a.ordinal], p_segments.counts[a.ordinal]::bigint,
           v_ids[a.ordinal], a.base_offset + p_segments.counts[a.ordinal] - 1
    from queen.log_allocate_v1(
        queen.segments_by_id_v1(v_ids, p_segments.counts, p_segments.hashes), p_blobs, null,
        p_unlimited => v_limited is null) as a;
end
$$;
