-- filter_store_v1: appends runs of copies to the partitions of a hidden queue.
--
-- Parameters: p_ids  aligned with the runs: their partitions. The others as of filter_commit_v1.
-- Returns, Raises: as filter_commit_v1
-- Algorithm:  it stands in for log_allocate_v1, which gives a partition one segment with the
--             present time. Here each run takes the time and the epoch of its originals.
-- Tables:     log_partitions (update), log_segments (insert, update), log_txns (insert)
-- Locks:      log_partitions FOR NO KEY UPDATE ascending by id
create or replace function queen.filter_store_v1(
    p_ids uuid[],
    p_segments queen.segments,
    p_blobs bytea[],
    p_origins uuid[],
    p_offsets bigint[]
)
returns setof queen.push_result
language plpgsql
as $$
declare
    c_hashes constant bytea[] := p_segments.hashes; -- a subscript into the field would scan it
    c_now constant timestamptz := clock_timestamp();
    v_runs queen.log_segments[];
    v_run queen.log_segments;
begin
    -- 1. Make a segment of each run.
    perform queen.log_partitions_lock_v1(array(select distinct unnest(p_ids)), p_wait => true);
    v_runs := array(
        select (run.id, part.last_offset + run.upto - run.count + 1, part.last_offset + run.upto,
                greatest(original.created_at, part.last_created_at), p_blobs[run.place],
                greatest(original.epoch, part.epoch), run.offsets)::queen.log_segments
        from (
            select given.*,
                   sum(given.count) over (partition by given.id order by given.place) as upto,
                   p_offsets[sum(given.count) over in_turn - given.count + 1
                             : sum(given.count) over in_turn] as offsets
            from unnest(p_ids, p_segments.counts) with ordinality as given (id, count, place)
            window in_turn as (order by given.place)
        ) as run
        cross join lateral queen.log_partition_v1(run.id) as part
        cross join lateral (
            select segment.created_at, segment.epoch
            from queen.log_segments segment
            where segment.partition_id = p_origins[run.place]
              and segment.base_offset <= run.offsets[1]
            order by segment.base_offset desc
            limit 1
        ) as original
        order by run.place
    );
    if cardinality(v_runs) < cardinality(p_ids) then
        raise exception 'messages of the claim have been deleted' using errcode = 'QR001';
    end if;

    -- 2. Advance the partitions.
    update queen.log_partitions part
    set last_offset = added.last_offset,
        last_created_at = added.newest,
        epoch = added.epoch,
        last_write_at = case
            when part.last_write_at <= c_now - interval '1 second' then c_now
            else part.last_write_at
        end,
        oldest_live_at = coalesce(part.oldest_live_at, added.oldest),
        oldest_txn_at = coalesce(part.oldest_txn_at, added.oldest),
        dormant = false,
        generation = queen.generation_after_v1(part.generation, part.last_offset)
    from (
        select run.partition_id, max(run.end_offset) as last_offset, max(run.epoch) as epoch,
               min(run.created_at) as oldest, max(run.created_at) as newest
        from unnest(v_runs) as run
        group by run.partition_id
    ) as added
    cross join lateral queen.log_partition_row_v1(added.partition_id) as seen
    where part.ctid = seen.place;

    -- 3. Store the segments and their hashes.
    with whole as (
        select run.*
        from unnest(v_runs) with ordinality as run
        where not queen.log_is_split_v1(run.blob)
    ), segments as (
        insert into queen.log_segments
        select partition_id, base_offset, end_offset, created_at, blob, epoch, source_offsets
        from whole
    )
    insert into queen.log_txns (partition_id, base_offset, end_offset, created_at, hashes)
    select partition_id, base_offset, end_offset, created_at, c_hashes[ordinality]
    from whole;
    for v_place in 1 .. cardinality(v_runs) loop
        v_run := v_runs[v_place];
        continue when not queen.log_is_split_v1(v_run.blob);
        perform queen.log_store_pieces_v1(
            v_run.partition_id, v_run.base_offset, v_run.created_at, null, c_hashes[v_place],
            v_run.blob, v_run.epoch);
        update queen.log_segments piece
        set source_offsets = v_run.source_offsets[
            piece.base_offset - v_run.base_offset + 1 : piece.end_offset - v_run.base_offset + 1]
        where piece.partition_id = v_run.partition_id
          and piece.base_offset between v_run.base_offset and v_run.end_offset;
    end loop;

    return query
    select run.ordinality::int, 1, run.partition_id, run.base_offset, run.created_at, null::int[],
           null::bigint[], null::boolean, null::bytea, null::timestamptz, null::boolean
    from unnest(v_runs) with ordinality as run;
end
$$;
