-- log_push_multi_v1: one push flush: many segments, one transaction.
--
-- Parameters: one element per segment, aligned, each (queue, partition) once
--             p_hashes     16 bytes per message (XXH3-128, big-endian)
--             p_verified .. p_suspect_offsets  what the caller vouches for, see below
--             p_request_id, p_retry  with p_retry, a segment that an earlier try under this id stored is
--                          reported as queued and not stored again (contract 1, section 7)
--             p_tell       most hashes of a partition that the caller wants to be told
--             p_unlimited  the caller has not checked maxSize, because it knows of no limit on these queues
-- Probes:     a segment with a count of 0 and an empty blob stores nothing. Its hashes, those of delayed items, are only
--             looked for in the log. It may name the partition of another segment, and maxSize does not apply.
-- Vouch:      "none of the hashes occurs in partition p_verified_ids at the offsets p_verified_from to
--             p_verified, but perhaps at the suspects'; what lies below was created at p_unverified_at or
--             before". p_verified -1 = nothing. It is for the log whose row that ends at p_verified was
--             created at p_verified_at: a failover may have lost rows, and others have their offsets.
--             Suspects: items [p_suspect_items, + p_suspect_counts) of segment p_suspect_segments (1-based)
--             may occur at p_suspect_offsets and on, one by one.
-- Returns:    one row per segment in input order: status 1 = queued, 2 = duplicate. A duplicate stores
--             nothing of its segment; dup_index (0-based) names the messages that exist, dup_offset the
--             lowest offset of each inside the window; base_offset is then the next offset, created_at that
--             of the last row. The offset 2^62 stands for a delayed push that still waits.
--             Status 3 = not stored: with p_unlimited, its queue has maxSize in effect.
--             For the caller's memory: accepted (the vouch held; NULL = there is nothing to remember), told
--             (hashes of the offsets before base_offset that it did not cover, if they are few enough),
--             unknown_at (not accepted: what lies below those was created then or before), behind (more
--             than those had to be searched; false while accepted is NULL = the queue has no dedup window).
-- Algorithm:  resolve the names, create what is missing; lock the partitions; then, with a snapshot
--             taken under the locks, look for retried segments and for duplicates: at the suspects' offsets,
--             and in what is inside the window and not vouched for; allocate the rest.
-- Tables:     queues, log_partitions, log_consumers (new partitions), log_txns, log_segments, log_timers (read)
-- Locks, in order: those of log_provision_v1 (only when something is missing, before any other), then
--             log_partitions FOR NO KEY UPDATE ascending by id.
create or replace function queen.log_push_multi_v1(p_queues text[], p_partitions text[], p_counts int[],
                                                   p_hashes bytea[], p_verified bigint[], p_blobs bytea[],
                                                   p_request_id uuid, p_retry boolean,
                                                   p_verified_from bigint[] default null,
                                                   p_verified_ids uuid[] default null,
                                                   p_verified_at timestamptz[] default null,
                                                   p_unverified_at timestamptz[] default null,
                                                   p_suspect_segments int[] default null,
                                                   p_suspect_items int[] default null,
                                                   p_suspect_counts int[] default null,
                                                   p_suspect_offsets bigint[] default null,
                                                   p_tell int default 0, p_unlimited boolean default false)
returns setof queen.push_result
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_vouch constant queen.vouch := (p_verified, p_verified_from, p_verified_ids, p_verified_at, p_unverified_at);
    v_count constant int := coalesce(cardinality(p_queues), 0);
    v_ids uuid[];           -- by ordinal; NULL once the segment is decided
    v_all uuid[];           -- by ordinal, as are:
    v_windows int[];        -- s
    v_complete boolean[];   -- this and the next: see push_lock_v2
    v_quiet boolean[];
    v_accepted boolean[];
    v_told bytea[];
    v_unknown timestamptz[];
    v_behind boolean[];
    v_segments int[];       -- duplicates: segment, item, offset
    v_items int[];
    v_offsets bigint[];
    v_limited int[];        -- ordinals
    v_row record;
begin
    perform queen.push_segments_check_v1(p_queues, p_partitions, p_counts, p_hashes, p_verified, p_blobs);
    select * into v_all, v_windows, v_limited from queen.push_partitions_v1(p_queues, p_partitions, p_counts, true);
    select * into v_complete, v_quiet from queen.push_lock_v2(v_all, v_windows, p_counts, c_vouch);
    v_ids := v_all;
    v_accepted := v_complete;

    if p_retry or queen.request_is_late_v1(p_request_id) then
        for i in 1 .. v_count loop
            return query select i, 1, v_all[i], e.base_offset, e.created_at, null::int[], null::bigint[], null::boolean,
                                null::bytea, null::timestamptz, null::boolean
                         from queen.push_earlier_try_v1(v_all[i], p_request_id) as e;
            if found then
                v_ids[i] := null;
            end if;
        end loop;
    end if;

    for i in 1 .. coalesce(cardinality(v_limited), 0) loop
        exit when p_unlimited is not true;
        continue when v_ids[v_limited[i]] is null;
        v_ids[v_limited[i]] := null;
        return query select v_limited[i], 3, v_all[v_limited[i]], null::bigint, null::timestamptz, null::int[],
                            null::bigint[], null::boolean, null::bytea, null::timestamptz, null::boolean;
    end loop;

    if cardinality(p_suspect_offsets) > 0 then
        select * into v_segments, v_items, v_offsets
        from queen.push_suspects_v2(v_ids, v_windows, v_complete, p_hashes, (p_suspect_segments, p_suspect_items, p_suspect_counts, p_suspect_offsets));
    end if;

    if p_tell > 0 and false = any (v_complete) then
        for v_row in
            select * from queen.push_gaps_v2(v_ids, v_windows, v_complete, p_hashes, p_tell, c_vouch)
        loop
            v_complete[v_row.ord] := true;
            v_accepted[v_row.ord] := true;
            v_told[v_row.ord] := v_row.told;
        end loop;
    end if;

    for i in 1 .. v_count loop
        if v_complete[i] is null then
            v_behind[i] := false;
        end if;
        continue when v_ids[i] is null or coalesce(v_complete[i], true);
        if v_quiet[i] then -- what the search would answer
            v_told[i] := '';
            v_unknown[i] := now() - make_interval(secs => v_windows[i]);
            v_behind[i] := false;
            continue;
        end if;
        select * into v_row
        from queen.log_push_search_v1(v_all[i], p_hashes[i], p_verified_from[i],
                                      case when coalesce(p_verified_ids[i] = v_all[i], true) then p_verified[i] end,
                                      p_verified_at[i], p_unverified_at[i], p_tell);
        v_accepted[i] := v_row.accepted;
        v_told[i] := v_row.told;
        v_unknown[i] := v_row.unknown_at;
        v_behind[i] := v_row.behind;
        if v_row.dup_index is not null then
            for j in 1 .. cardinality(v_row.dup_index) loop -- one by one: whole arrays would be copied each time
                v_segments := v_segments || i;
                v_items := v_items || v_row.dup_index[j];
                v_offsets := v_offsets || v_row.dup_offset[j];
            end loop;
        end if;
    end loop;

    -- The queues are read again, because a first delayed push may have committed while this call waited for its locks.
    if exists (select from queen.queues q where q.name = any (p_queues) and q.delays_since is not null) then
        select v_segments || w.segments, v_items || w.items, v_offsets || w.offsets into v_segments, v_items, v_offsets
        from queen.push_waiting_v1(v_ids, v_windows, p_queues, p_partitions, p_counts, p_hashes) as w;
    end if;

    if v_segments is not null then
        return query
        select d.segment, 2, p.id, p.last_offset + 1, nullif(p.last_created_at, '-infinity'), d.items, d.offsets,
               case when p.last_offset >= 0 then v_accepted[d.segment] end, v_told[d.segment], v_unknown[d.segment], v_behind[d.segment]
        from queen.push_duplicates_v1(v_segments, v_items, v_offsets) as d
        cross join lateral queen.log_partition_v1(v_all[d.segment]) as p;
        v_ids := array(select case when u.ord not in (select s from unnest(v_segments) as s) then u.id end
                       from unnest(v_ids) with ordinality as u (id, ord) order by u.ord);
    end if;

    if 0 = any (p_counts) then
        perform queen.push_probes_fence_v1(v_all, p_queues, p_counts);
        return query
        select u.ord::int, 1, p.id, p.last_offset + 1, nullif(p.last_created_at, '-infinity'), null::int[], null::bigint[],
               case when p.last_offset >= 0 then v_accepted[u.ord] end, v_told[u.ord], v_unknown[u.ord], v_behind[u.ord]
        from unnest(v_ids, p_counts) with ordinality as u (id, count, ord)
        cross join lateral queen.log_partition_v1(u.id) as p
        where u.count = 0;
        v_ids := array(select case when u.count > 0 then u.id end
                       from unnest(v_ids, p_counts) with ordinality as u (id, count, ord) order by u.ord);
    end if;

    return query
    select a.ordinal, 1, v_all[a.ordinal], a.base_offset, a.created_at, null::int[], null::bigint[],
           v_accepted[a.ordinal], v_told[a.ordinal], v_unknown[a.ordinal], v_behind[a.ordinal]
    from queen.log_allocate_v1(v_ids, p_counts, p_hashes, p_blobs, p_request_id, p_unlimited => v_limited is null) as a;
end
$$;
