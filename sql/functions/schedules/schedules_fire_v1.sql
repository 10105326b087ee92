-- schedules_fire_v1: stores ticks and advances their schedules in one transaction, so every tick is
-- pushed once, whoever fires and whenever it dies.
--
-- Parameters: p_queues, p_keys, p_versions  from schedules_due_v1; all arrays are aligned
--             p_segments, p_blobs           the tick, as a segment of one frame
--             p_ticks, p_nexts              its time, and that of the following tick
--             p_payloads                    the schedule's payload if the keeper has encrypted it
--                 anew, otherwise NULL
-- Returns:    as log_timers_store_v1
-- Raises:     55P03 after waiting a second for a lock, because the keeper's timers wait meanwhile
-- Algorithm:  passes over a schedule that has fired, changed or gone since it was read, and over a
--             plain tick whose queue has become encrypted. A tick that would overlap the last one
--             only advances its schedule.
-- Tables:     schedules (update), queues (read), those of log_timers_store_v1
-- Locks, in order: rows of schedules (never waiting), those of log_timers_store_v1
create or replace function queen.schedules_fire_v1(
    p_segments queen.segments,
    p_blobs bytea[],
    p_queues text[],
    p_keys text[],
    p_versions bigint[],
    p_ticks timestamptz[],
    p_nexts timestamptz[],
    p_payloads bytea[]
)
returns table (queue text, partition text, fired bigint, partition_id uuid, last_offset bigint)
language plpgsql
set lock_timeout = '1s' set enable_seqscan = off set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan set enable_hashjoin = off set enable_mergejoin = off
set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_hashes constant bytea[] := p_segments.hashes; -- a subscript into the field would scan it
    c_envelope constant bytea := e'\\x01'; -- app/log/cipher.h
    c_need_key constant int[] := array(
        select from_zero + 1 from queen.queues_need_key_among_v1(p_queues) as from_zero
    );
    c_generation constant bigint := queen.generation_now_v1();
    v_ordinals int[];
    v_places tid[];
    v_watched int[];
    v_queues text[];
    v_partitions text[];
    v_counts int[];
    v_hashes bytea[];
    v_blobs bytea[];
begin
    -- 1. Lock the schedules that have not changed since they were read.
    select array_agg(taken.ordinal), array_agg(taken.place)
    into v_ordinals, v_places
    from queen.schedules_take_v1(p_queues, p_keys, p_versions) as taken;

    -- 2. Advance them, and count a tick that would overlap as skipped. Leave out those whose
    --    payload has yet to be encrypted.
    with advanced as (
        update queen.schedules schedule
        set next_at = p_nexts[tick.ordinal],
            payload = coalesce(p_payloads[tick.ordinal], schedule.payload),
            digest = case
                when p_payloads[tick.ordinal] is null then schedule.digest
                else queen.schedule_digest_v1(schedule)
            end,
            (last_tick_at, skipped, skipped_at, skip_reason)
                = (
                    select case
                               when overlap.why is null then p_ticks[tick.ordinal]
                               else schedule.last_tick_at
                           end,
                           schedule.skipped + (overlap.why is not null)::int,
                           case
                               when overlap.why is null then schedule.skipped_at
                               else p_ticks[tick.ordinal]
                           end,
                           coalesce(overlap.why, schedule.skip_reason)
                    from (
                        select queen.schedule_overlap_v1(schedule.last_job_id) as why offset 0
                    ) as overlap
                ),
            attempts = 0,
            last_error = null,
            retry_at = null,
            awaits_key = false,
            generation = c_generation
        from unnest(v_ordinals, v_places) as tick (ordinal, place)
        where schedule.ctid = tick.place
          and (tick.ordinal <> all (c_need_key)
               or p_payloads[tick.ordinal] is not null
               or substr(schedule.payload, 1, 1) = c_envelope)
        returning schedule.queue,
                  queen.spread_partition_v1(
                      schedule.queue, schedule.partition, c_hashes[tick.ordinal]) as partition,
                  schedule.key, schedule.last_tick_at, tick.ordinal,
                  schedule.last_tick_at = p_ticks[tick.ordinal] as pushes,
                  schedule.skips_overlap
    ),
    -- 3. Join the ticks of each partition into one segment.
    segments as (
        select advanced.queue, advanced.partition,
               sum(p_segments.counts[advanced.ordinal])::int as count,
               string_agg(
                   c_hashes[advanced.ordinal], ''::bytea
                   order by advanced.last_tick_at, advanced.key) as hashes,
               string_agg(
                   p_blobs[advanced.ordinal], ''::bytea
                   order by advanced.last_tick_at, advanced.key) as blob
        from advanced
        where advanced.pushes
        group by advanced.queue, advanced.partition
    )
    select array_agg(segments.queue), array_agg(segments.partition), array_agg(segments.count),
           array_agg(segments.hashes), array_agg(segments.blob),
           (
               select array_agg(advanced.ordinal)
               from advanced
               where advanced.pushes
                 and advanced.skips_overlap
                 and advanced.partition = queen.job_partition_name_v1()
           )
    into v_queues, v_partitions, v_counts, v_hashes, v_blobs, v_watched
    from segments;

    -- 4. Store the segments.
    if v_queues is not null then
        return query
        select *
        from queen.log_timers_store_v1(
            queen.segments_by_name_v1(v_queues, v_partitions, v_counts, v_hashes), v_blobs);
    end if;

    -- 5. Record the new job of each schedule that skips overlaps, for its next tick to check.
    if v_watched is not null then
        update queen.schedules schedule
        set last_job_id = (
            select queen.job_id_v1(
                part.id,
                queen.job_search_v1(
                    part.id, c_hashes[watched.ordinal], part.last_offset - cardinality(c_hashes),
                    part.last_offset))
            from queen.queues,
                 queen.log_partition_named_v1(queues.id, queen.job_partition_name_v1()) as part
            where queues.name = p_queues[watched.ordinal]
        )
        from unnest(v_watched) as watched (ordinal)
        where schedule.queue = p_queues[watched.ordinal]
          and schedule.key = p_keys[watched.ordinal]
          and schedule.generation = c_generation;
    end if;
end
$$;
