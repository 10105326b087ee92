-- log_push_multi_v1: stores each segment that has no duplicate, and creates missing partitions.
--
-- Parameters: p_segments    by name, each partition once. Vouches and suspects are optional, and
--                           app/store/README.md explains them. A *probe* is a segment with a count
--                           of 0 and an empty blob. Its hashes are looked for, but not stored. It
--                           may name the partition of another segment, and maxSize does not apply.
--             p_blobs       aligned with them: the packed frames
--             p_request_id, p_retry  with p_retry, a segment that an earlier try under this id has
--                           stored is reported as queued, and not stored again
--             p_tell        the most hashes to return in one `told`
--             p_unlimited   the caller knows of no maxSize on these queues, and has checked none
-- Returns:    a row for each segment. Its status is:
--             1  queued
--             2  duplicate: nothing of the segment is stored. dup_index lists the messages that
--                exist, from 0, and dup_offset the lowest offset of each inside the window. 2^62
--                stands for a delayed push that still waits. base_offset is the partition's next
--                offset, and created_at the time of its last row.
--             3  not stored: p_unlimited was set, but the queue has maxSize
--             accepted, told, unknown_at and behind are the news for the dedup index.
-- Tables:     queues, log_partitions, log_consumers (new partitions), log_txns, log_segments,
--             log_timers (read)
-- Locks, in order: those of log_provision_v1 if something is missing, then log_partitions FOR NO
--             KEY UPDATE ascending by id
create or replace function queen.log_push_multi_v1(
    p_segments queen.segments,
    p_blobs bytea[],
    p_request_id uuid,
    p_retry boolean,
    p_tell int default 0,
    p_unlimited boolean default false
)
returns setof queen.push_result
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_hashes constant bytea[] := p_segments.hashes; -- a subscript into the field would scan it
    c_count constant int := coalesce(cardinality(p_segments.queues), 0);
    -- By segment:
    v_all uuid[]; -- its partition
    v_ids uuid[]; -- the same, but NULL once the segment is decided
    v_windows int[]; -- seconds
    v_complete boolean[]; -- this and the next: see push_lock_v2
    v_quiet boolean[];
    v_accepted boolean[];
    v_told bytea[];
    v_unknown timestamptz[];
    v_behind boolean[];
    -- By duplicate:
    v_segments int[];
    v_items int[];
    v_offsets bigint[];
    v_limited int[]; -- the segments whose queue has maxSize
    v_row record;
begin
    -- 1. Find and lock the partitions. Later statements see all that was stored in them.
    perform queen.push_segments_check_v1(p_segments, p_blobs);
    select *
    into v_all, v_windows, v_limited
    from queen.push_partitions_v1(
        p_segments.queues, p_segments.partitions, p_segments.counts, true);
    select * into v_complete, v_quiet from queen.push_lock_v2(p_segments, v_all, v_windows);
    v_ids := v_all;
    v_accepted := v_complete;

    -- 2. Answer the segments that another try of this request has stored.
    if p_retry or queen.request_is_late_v1(p_request_id) then
        for i in 1 .. c_count loop
            return query
            select i, 1, v_all[i], earlier.base_offset, earlier.created_at, null::int[],
                   null::bigint[], null::boolean, null::bytea, null::timestamptz, null::boolean
            from queen.push_earlier_try_v1(v_all[i], p_request_id) as earlier;
            if found then
                v_ids[i] := null;
            end if;
        end loop;
    end if;

    -- 3. Turn back those whose maxSize nobody has checked.
    for i in 1 .. coalesce(cardinality(v_limited), 0) loop
        exit when p_unlimited is not true;
        continue when v_ids[v_limited[i]] is null;
        v_ids[v_limited[i]] := null;
        return query
        select v_limited[i], 3, v_all[v_limited[i]], null::bigint, null::timestamptz, null::int[],
               null::bigint[], null::boolean, null::bytea, null::timestamptz, null::boolean;
    end loop;

    -- 4. Look for duplicates.
    -- 4a. At the suspects' offsets.
    if cardinality(p_segments.suspect_offsets) > 0 then
        select *
        into v_segments, v_items, v_offsets
        from queen.push_suspects_v2(p_segments, v_ids, v_windows, v_complete, c_hashes);
    end if;

    -- 4b. In short gaps behind the vouches, for all segments at once.
    if p_tell > 0 and false = any (v_complete) then
        for v_row in
            select * from queen.push_gaps_v2(p_segments, v_ids, v_windows, v_complete, p_tell)
        loop
            v_complete[v_row.ord] := true;
            v_accepted[v_row.ord] := true;
            v_told[v_row.ord] := v_row.told;
        end loop;
    end if;

    -- 4c. In the rest of the window, segment by segment.
    for i in 1 .. c_count loop
        if v_complete[i] is null then
            v_behind[i] := false;
        end if;
        continue when v_ids[i] is null or coalesce(v_complete[i], true);
        if v_quiet[i] then -- the window is empty, so this is what a search would answer
            v_told[i] := '';
            v_unknown[i] := now() - make_interval(secs => v_windows[i]);
            v_behind[i] := false;
            continue;
        end if;
        select *
        into v_row
        from queen.log_push_search_v1(
            v_all[i], c_hashes[i], p_segments.vouch_from[i],
            case
                when coalesce(p_segments.partition_ids[i] = v_all[i], true)
                    then p_segments.vouch_upto[i]
            end,
            p_segments.vouch_upto_at[i], p_segments.vouch_unknown_at[i], p_tell);
        v_accepted[i] := v_row.accepted;
        v_told[i] := v_row.told;
        v_unknown[i] := v_row.unknown_at;
        v_behind[i] := v_row.behind;
        if v_row.dup_index is not null then
            -- Appending a whole array would copy the lists each time.
            for j in 1 .. cardinality(v_row.dup_index) loop
                v_segments := v_segments || i;
                v_items := v_items || v_row.dup_index[j];
                v_offsets := v_offsets || v_row.dup_offset[j];
            end loop;
        end if;
    end loop;

    -- 4d. Among the delayed pushes that wait. The queues are read again, because their first one
    --     may have committed while this call waited for its locks.
    if exists (
            select
            from queen.queues
            where queues.name = any (p_segments.queues) and queues.delays_since is not null)
    then
        select v_segments || waiting.segments, v_items || waiting.items,
               v_offsets || waiting.offsets
        into v_segments, v_items, v_offsets
        from queen.push_waiting_v1(p_segments, v_ids, v_windows) as waiting;
    end if;

    -- 5. Answer the segments that have duplicates.
    if v_segments is not null then
        return query
        select dup.segment, 2, part.id, part.last_offset + 1,
               nullif(part.last_created_at, '-infinity'), dup.items, dup.offsets,
               case when part.last_offset >= 0 then v_accepted[dup.segment] end,
               v_told[dup.segment], v_unknown[dup.segment], v_behind[dup.segment]
        from queen.push_duplicates_v1(v_segments, v_items, v_offsets) as dup
        cross join lateral queen.log_partition_v1(v_all[dup.segment]) as part;
        v_ids := array(
            select case when segment.ord not in (select unnest(v_segments)) then segment.id end
            from unnest(v_ids) with ordinality as segment (id, ord)
            order by segment.ord);
    end if;

    -- 6. Answer the other probes.
    if 0 = any (p_segments.counts) then
        perform queen.push_probes_fence_v1(v_all, p_segments.queues, p_segments.counts);
        return query
        select probe.ord::int, 1, part.id, part.last_offset + 1,
               nullif(part.last_created_at, '-infinity'), null::int[], null::bigint[],
               case when part.last_offset >= 0 then v_accepted[probe.ord] end,
               v_told[probe.ord], v_unknown[probe.ord], v_behind[probe.ord]
        from unnest(v_ids, p_segments.counts) with ordinality as probe (id, count, ord)
        cross join lateral queen.log_partition_v1(probe.id) as part
        where probe.count = 0;
        v_ids := array(
            select case when segment.count > 0 then segment.id end
            from unnest(v_ids, p_segments.counts) with ordinality as segment (id, count, ord)
            order by segment.ord);
    end if;

    -- 7. Store the rest.
    return query
    select stored.ordinal, 1, v_all[stored.ordinal], stored.base_offset, stored.created_at,
           null::int[], null::bigint[], v_accepted[stored.ordinal], v_told[stored.ordinal],
           v_unknown[stored.ordinal], v_behind[stored.ordinal]
    from queen.log_allocate_v1(
        queen.segments_by_id_v1(v_ids, p_segments.counts, p_segments.hashes), p_blobs, p_request_id,
        p_unlimited => v_limited is null) as stored;
end
$$;
