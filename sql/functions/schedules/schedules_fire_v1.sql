-- schedules_fire_v1: stores ticks and advances their schedules in one transaction, so every tick is
-- pushed once, whoever fires and whenever it dies.
--
-- Parameters: p_queues, p_keys, p_versions  from schedules_due_v1; all arrays are aligned
--             p_counts, p_hashes, p_blobs   the tick, as a segment of one frame
--             p_ticks, p_nexts              its time, and that of the following tick
--             p_payloads                    the schedule's payload if the keeper has encrypted it
--                 anew, otherwise NULL
-- Returns:    as log_timers_store_v1
-- Raises:     55P03 after waiting a second for a lock, because the keeper's timers wait meanwhile
-- Algorithm:  passes over a schedule that has fired, changed or gone since it was read, and over a
--             plain tick whose queue has become encrypted. A tick that would overlap the last one
--             only advances its schedule.
-- Tables:     schedules (update), queues, system_state (read), those of log_timers_store_v1
-- Locks, in order: rows of schedules (never waiting), those of log_timers_store_v1
create or replace function queen.schedules_fire_v1(
    p_counts int[],
    p_hashes bytea[],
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
    c_envelope constant bytea := e'\\x01'; -- app/log/cipher.h
    c_need_key constant int[] := array(
        select n + 1 from queen.queues_need_key_among_v1(p_queues) as n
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
    select array_agg(t.ordinal), array_agg(t.place)
    into v_ordinals, v_places
    from queen.schedules_take_v1(p_queues, p_keys, p_versions) as t;
    with advanced as (
        update queen.schedules s
        set next_at = p_nexts[t.i],
            payload = coalesce(p_payloads[t.i], s.payload),
            digest = case
                when p_payloads[t.i] is null then s.digest
                else queen.schedule_digest_v1(s)
            end,
            (last_tick_at, skipped, skipped_at, skip_reason)
                = (
                    select case when o.why is null then p_ticks[t.i] else s.last_tick_at end,
                           s.skipped + (o.why is not null)::int,
                           case when o.why is null then s.skipped_at else p_ticks[t.i] end,
                           coalesce(o.why, s.skip_reason)
                    from (select queen.schedule_overlap_v1(s.last_job_id) as why offset 0) as o
                ),
            attempts = 0,
            last_error = null,
            retry_at = null,
            awaits_key = false,
            generation = c_generation
        from unnest(v_ordinals, v_places) as t (i, place)
        where s.ctid = t.place
          and (t.i <> all (c_need_key)
               or p_payloads[t.i] is not null
               or substr(s.payload, 1, 1) = c_envelope)
        returning s.queue,
                  queen.spread_partition_v1(s.queue, s.partition, p_hashes[t.i]) as partition,
                  s.key, s.last_tick_at, t.i,
                  s.last_tick_at = p_ticks[t.i] as pushes,
                  s.skips_overlap
    ), segments as (
        select a.queue, a.partition,
               sum(p_counts[a.i])::int as count,
               string_agg(p_hashes[a.i], ''::bytea order by a.last_tick_at, a.key) as hashes,
               string_agg(p_blobs[a.i], ''::bytea order by a.last_tick_at, a.key) as blob
        from advanced a
        where a.pushes
        group by a.queue, a.partition
    )
    select array_agg(s.queue), array_agg(s.partition), array_agg(s.count), array_agg(s.hashes),
           array_agg(s.blob),
           (
               select array_agg(a.i)
               from advanced a
               where a.pushes and a.skips_overlap and a.partition = queen.job_partition_name_v1()
           )
    into v_queues, v_partitions, v_counts, v_hashes, v_blobs, v_watched
    from segments s;
    if v_queues is not null then
        return query
        select *
        from queen.log_timers_store_v1(v_queues, v_partitions, v_counts, v_hashes, v_blobs);
    end if;
    if v_watched is not null then
        update queen.schedules s
        set last_job_id = (
            select queen.job_id_v1(
                p.id,
                queen.job_search_v1(
                    p.id, p_hashes[u.i], p.last_offset - cardinality(p_hashes), p.last_offset))
            from queen.queues q,
                 queen.log_partition_named_v1(q.id, queen.job_partition_name_v1()) as p
            where q.name = p_queues[u.i]
        )
        from unnest(v_watched) as u (i)
        where s.queue = p_queues[u.i] and s.key = p_keys[u.i] and s.generation = c_generation;
    end if;
end
$$;
