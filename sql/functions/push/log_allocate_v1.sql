-- log_allocate_v1: gives segments their offsets and stores them.
--
-- It has two kinds of callers. A worker passes a vouch without suspects for each segment
-- (app/store/README.md). An SQL function passes none, because it has locked the partitions and
-- dealt with duplicates itself.
--
-- Parameters: p_segments    by partition id, each at most once. One with a NULL id is left out.
--             p_blobs       aligned with them: the packed frames
--             p_request_id  lets a retry find this write; NULL = none
--             p_tell        with vouches: the most hashes to check behind each. They are returned
--                           as `told`. With 0, a vouch must reach the end of the log.
--             p_limited     with vouches: check maxSize. If the answer is lost, the caller must ask
--                           log_push_outcome_v1.
--             p_unlimited   without vouches: the caller has seen that no queue has maxSize
-- Returns:    a row for each stored segment. A segment with a vouch is left out if:
--             - its partition or queue is gone;
--             - the vouch does not cover the dedup window;
--             - its queue has maxSize, unless p_limited finds room;
--             - it repeats a delayed push that still waits;
--             - this call is late, and its retry has stored the segment.
--             It may also be left out if its partition changed while this call waited for it.
-- Algorithm:  created_at is the clock, but never earlier than the partition's last one. The same
--             holds for the epoch. A split blob becomes several segments with one created_at.
--             last_write_at is indexed, so it moves at most once a second.
--             The update lists a dormant partition (log_partition_changed_v1).
-- Tables:     log_partitions (update), log_segments, log_txns (insert), queues (read), and those of
--             push_room_take_v1, push_additions_note_v1, push_earlier_try_v1, clock_step_record_v1
--             and log_repeats_timer_v1
-- Locks, in order: with p_limited, those of push_room_take_v1; then log_partitions FOR NO KEY
--             UPDATE in the order of the segments, because the plan is a nested loop over them. So
--             a worker passes them ascending by id.
create or replace function queen.log_allocate_v1(
    p_segments queen.segments,
    p_blobs bytea[],
    p_request_id uuid,
    p_tell int default 0,
    p_limited boolean default false,
    p_unlimited boolean default false
)
returns table (ordinal int, base_offset bigint, created_at timestamptz, told bytea)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_hashes constant bytea[] := p_segments.hashes; -- a subscript into the field would scan it
    -- This is read before the clock, so it is later than v_now only if the clock has stepped back.
    v_reached timestamptz := greatest(queen.safe_time_mark_v1(), now());
    v_now timestamptz := clock_timestamp();
    v_epoch bigint := queen.log_epoch_v1();
    v_bare constant boolean := -1 = any (p_segments.vouch_upto);
    v_late boolean := false;
    v_gap record;
    v_told bytea[];
begin
    -- 1. Check maxSize, or only record what is added.
    if p_limited then
        p_segments.partition_ids := queen.push_room_take_v1(
            p_segments.partition_ids, p_segments.counts, p_request_id);
        v_now := clock_timestamp();
        v_epoch := queen.log_epoch_v1();
    elsif p_segments.vouch_upto is null and not p_unlimited then
        perform queen.push_additions_note_v1(p_segments.partition_ids, p_segments.counts);
    end if;

    -- 2. Extend each vouch over what others have stored since, and leave out what a retry has
    --    stored. Only a bare vouch needs the latter, because a retry outdates any other.
    if v_bare then -- a condition of its own, because each transaction sets up the whole of one
        v_late := queen.request_is_late_v1(p_request_id);
    end if;
    if p_tell > 0 or v_late then
        perform
        from unnest(p_segments.partition_ids) as u (id),
             lateral (
                 select
                 from queen.log_partitions x
                 where x.id = u.id
                 order by x.generation desc
                 limit 1
                 for no key update
             ) as p;
        v_now := clock_timestamp();
        v_epoch := queen.log_epoch_v1();
        for v_gap in
            select *
            from queen.push_gaps_v2(p_segments, p_segments.partition_ids, null, null, p_tell)
        loop
            v_told[v_gap.ord] := v_gap.told;
            p_segments.vouch_upto[v_gap.ord] := v_gap.last_offset;
            p_segments.vouch_upto_at[v_gap.ord] := v_gap.last_created_at;
        end loop;
        if v_bare and queen.request_is_late_v1(p_request_id) then
            p_segments.partition_ids := array(
                select case
                           when not exists (
                                   select from queen.push_earlier_try_v1(u.id, p_request_id))
                               then u.id
                       end
                from unnest(p_segments.partition_ids) with ordinality as u (id, ord)
                order by u.ord);
        end if;
    end if;
    if v_now < v_reached then
        perform queen.clock_step_record_v1(v_reached, v_now);
    end if;

    -- 3. Where the vouch holds, advance last_offset, and insert the segment and its hash row.
    return query
    with allocated as (
        update queen.log_partitions p
        set last_offset = p.last_offset + u.count,
            last_created_at = greatest(p.last_created_at, v_now),
            epoch = greatest(p.epoch, v_epoch),
            last_write_at = case
                when p.last_write_at <= v_now - interval '1 second' then v_now
                else p.last_write_at
            end,
            oldest_live_at = coalesce(p.oldest_live_at, v_now),
            oldest_txn_at = coalesce(p.oldest_txn_at, v_now),
            dormant = false,
            generation = queen.generation_after_v1(p.generation, p.last_offset, u.count)
        from unnest(p_segments.partition_ids, p_segments.counts)
            with ordinality as u (id, count, ord)
        cross join lateral queen.log_partition_row_v1(u.id) as seen
        where p.ctid = seen.place
          and (p_segments.vouch_upto is null or (
              select case
                         when p_segments.vouch_upto[u.ord] < 0 then q.dedup_window_seconds = 0
                         else p.last_offset = p_segments.vouch_upto[u.ord]
                             and p.last_created_at = p_segments.vouch_upto_at[u.ord]
                             and (p.txns_start >= p_segments.vouch_from[u.ord]
                                  or p_segments.vouch_unknown_at[u.ord]
                                      < clock_timestamp()
                                          - make_interval(secs => q.dedup_window_seconds))
                             and (q.delays_since is null
                                  or not queen.log_repeats_timer_v1(
                                      p.id, q.name, p.name, c_hashes[u.ord]))
                     end
              from queen.queues q
              where q.id = p.queue_id and (p_limited or q.max_size <= 0)))
        returning u.ord, p.id, p.last_offset - u.count + 1 as base, p.last_offset as last,
                  p.last_created_at as created, p.epoch,
                  queen.log_is_split_v1(p_blobs[u.ord]) as split
    ), segments as (
        insert into queen.log_segments (
            partition_id, base_offset, end_offset, created_at, blob, epoch)
        select a.id, a.base, a.last, a.created, p_blobs[a.ord], a.epoch
        from allocated a
        where not a.split
    ), txns as (
        insert into queen.log_txns (
            partition_id, base_offset, end_offset, created_at, request_id, hashes)
        select a.id, a.base, a.last, a.created, p_request_id, c_hashes[a.ord]
        from allocated a
        where not a.split
    )
    select a.ord::int, a.base, a.created, v_told[a.ord]
    from allocated a
    where case
              when a.split
                  then queen.log_store_pieces_v1(
                      a.id, a.base, a.created, p_request_id, c_hashes[a.ord], p_blobs[a.ord],
                      a.epoch)
              else true
          end;
end
$$;
