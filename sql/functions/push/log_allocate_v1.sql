-- log_allocate_v1: the one allocator: gives segments their offsets and stores them.
--
-- Parameters: p_partition_ids  partitions, each at most once; a NULL element is passed over
--             p_counts, p_hashes, p_blobs  aligned: frames, 16 bytes of hash per frame, packed frames
--             p_request_id     identifies the write for its retry; NULL = none
--             p_known_from, p_known_upto, p_known_at, p_unknown_at  aligned: what the caller vouches for, as
--                              p_verified_from, p_verified, p_verified_at, p_unverified_at of
--                              log_push_multi_v1, without suspects. NULL = it has looked for duplicates itself.
--                              A p_known_upto of -1 vouches for nothing, which is enough for a queue without a dedup window.
--             p_tell           others write to these partitions too: so many hashes behind a vouch are checked here
--                              (push_gaps_v2), and returned as `told`
--             p_limited        with p_known_*: maxSize is checked here. After a lost answer, the caller uses log_push_outcome_v1.
--             p_unlimited      without p_known_*: the caller has seen that no queue has maxSize, which saves looking
-- Returns:    per stored element its ordinal (1-based), base offset and created_at. With p_known_*, an
--             element whose partition or queue is gone, or where something inside the dedup window is not
--             vouched for, is not stored. Nor is one whose queue has maxSize in effect, unless p_limited finds room, or one that
--             repeats a waiting delayed push, or that the retry of this late call has stored, and nor need it be if its partition changed while this call waited for it.
-- Algorithm:  one statement: advance last_offset, insert the segment and its hash row. created_at is
--             the clock, and never earlier than the partition's last one. The same holds for the epoch.
--             A blob that its writer has split becomes several segments with the same created_at.
--             last_write_at is indexed, so it moves at most once a second.
--             The update lists a dormant partition (log_partition_changed_v1).
-- Tables:     log_partitions (update), log_segments, log_txns (insert), queues (read, with p_known_*),
--             those of push_room_take_v1, push_additions_note_v1, push_earlier_try_v1, clock_step_record_v1 and log_repeats_timer_v1
-- Locks, in order: with p_limited, those of push_room_take_v1;
--             log_partitions FOR NO KEY UPDATE in the order of p_partition_ids: a caller with p_known_* passes
--             them ascending, and any other holds them already. (The plan is a nested loop over the elements.)
create or replace function queen.log_allocate_v1(p_partition_ids uuid[], p_counts int[], p_hashes bytea[],
                                                 p_blobs bytea[], p_request_id uuid,
                                                 p_known_from bigint[] default null,
                                                 p_known_upto bigint[] default null,
                                                 p_known_at timestamptz[] default null,
                                                 p_unknown_at timestamptz[] default null, p_tell int default 0,
                                                 p_limited boolean default false, p_unlimited boolean default false)
returns table (ordinal int, base_offset bigint, created_at timestamptz, told bytea)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    v_reached timestamptz := greatest(queen.safe_time_mark_v1(), now()); -- read before the clock, so only a step puts it later
    v_now timestamptz := clock_timestamp();
    v_epoch bigint := queen.log_epoch_v1();
    v_bare constant boolean := -1 = any (p_known_upto);
    v_late boolean := false;
    v_gap record;
    v_told bytea[];
begin
    if p_limited then
        p_partition_ids := queen.push_room_take_v1(p_partition_ids, p_counts, p_request_id);
        v_now := clock_timestamp();
        v_epoch := queen.log_epoch_v1();
    elsif p_known_upto is null and not p_unlimited then
        perform queen.push_additions_note_v1(p_partition_ids, p_counts);
    end if;
    if v_bare then -- on its own, because each transaction sets up the whole of a condition
        v_late := queen.request_is_late_v1(p_request_id);
    end if;
    if p_tell > 0 or v_late then
        perform from unnest(p_partition_ids) as u (id),
            lateral (select from queen.log_partitions x where x.id = u.id order by x.generation desc limit 1 for no key update) as p;
        v_now := clock_timestamp();
        v_epoch := queen.log_epoch_v1();
        for v_gap in -- the window is left to the statement below
            select * from queen.push_gaps_v2(p_partition_ids, null, null, p_hashes, p_tell,
                                             (p_known_upto, p_known_from, p_partition_ids, p_known_at, p_unknown_at))
        loop
            v_told[v_gap.ord] := v_gap.told;
            p_known_upto[v_gap.ord] := v_gap.last_offset;
            p_known_at[v_gap.ord] := v_gap.last_created_at;
        end loop;
        if v_bare and queen.request_is_late_v1(p_request_id) then -- any other vouch is outdated once the retry has stored
            p_partition_ids := array(select case when not exists (select from queen.push_earlier_try_v1(u.id, p_request_id)) then u.id end
                                     from unnest(p_partition_ids) with ordinality as u (id, ord) order by u.ord);
        end if;
    end if;
    if v_now < v_reached then
        perform queen.clock_step_record_v1(v_reached, v_now);
    end if;
    return query
    with allocated as (
        update queen.log_partitions p
        set last_offset = p.last_offset + u.count,
            last_created_at = greatest(p.last_created_at, v_now), epoch = greatest(p.epoch, v_epoch),
            last_write_at = case when p.last_write_at <= v_now - interval '1 second' then v_now
                                 else p.last_write_at end,
            oldest_live_at = coalesce(p.oldest_live_at, v_now),
            oldest_txn_at = coalesce(p.oldest_txn_at, v_now),
            dormant = false, generation = greatest(p.generation, p.last_offset / 32)
        from unnest(p_partition_ids, p_counts) with ordinality as u (id, count, ord)
        cross join lateral queen.log_partition_row_v1(u.id) as seen
        where p.ctid = seen.place
          and (p_known_upto is null
               or (select case when p_known_upto[u.ord] < 0 then q.dedup_window_seconds = 0
                               else p.last_offset = p_known_upto[u.ord] and p.last_created_at = p_known_at[u.ord]
                                    and (p.txns_start >= p_known_from[u.ord]
                                         or p_unknown_at[u.ord] < clock_timestamp() - make_interval(secs => q.dedup_window_seconds))
                                    and (q.delays_since is null or not queen.log_repeats_timer_v1(p.id, q.name, p.name, p_hashes[u.ord])) end
                   from queen.queues q
                   where q.id = p.queue_id and (p_limited or q.max_size <= 0)))
        returning u.ord, p.id, p.last_offset - u.count + 1 as base, p.last_offset as last,
                  p.last_created_at as created, p.epoch, queen.log_is_split_v1(p_blobs[u.ord]) as split
    ), segments as (
        insert into queen.log_segments (partition_id, base_offset, end_offset, created_at, blob, epoch)
        select a.id, a.base, a.last, a.created, p_blobs[a.ord], a.epoch
        from allocated a
        where not a.split
    ), txns as (
        insert into queen.log_txns (partition_id, base_offset, end_offset, created_at, request_id, hashes)
        select a.id, a.base, a.last, a.created, p_request_id, p_hashes[a.ord]
        from allocated a
        where not a.split
    )
    select a.ord::int, a.base, a.created, v_told[a.ord]
    from allocated a
    where case when a.split
               then queen.log_store_pieces_v1(a.id, a.base, a.created, p_request_id, p_hashes[a.ord], p_blobs[a.ord], a.epoch)
               else true end;
end
$$;
