-- feed_number_v1: gives segments their positions and times. README.md has the rules.
--
-- Parameters: p_is_all  false: later segments exist. A transaction may reach from the newest of
--                       these into them, so the positions that begin in the last fifth are left.
-- Returns:    the state afterwards, which the caller stores
-- Tables:     feed_entries (insert), log_txns, log_partitions, queues (read)
-- Locks:      none; the caller holds the feed's turn
create or replace function queen.feed_number_v1(
    p_state queen.feed_states, p_segments queen.feed_segment[], p_is_all boolean
)
returns queen.feed_states
language plpgsql
as $$
declare
    c_tick constant interval := '1 microsecond';
    c_position_bytes constant bigint := 256 << 20; -- more than a request can have
begin
    with requested as (
        select segment.*,
               (
                   select hashes.request_id
                   from queen.log_txns hashes
                   where hashes.partition_id = segment.partition_id
                     and hashes.base_offset = segment.base_offset
               ) as request_id,
               (select queues.name from queen.queues where queues.id = segment.queue_id) as queue,
               (select p.name from queen.log_partition_v1(segment.partition_id) as p) as partition
        from unnest(p_segments) as segment
    ), reaching as (
        -- 1. Order the segments, and find the latest stamp of each one's request.
        select requested.*,
               row_number() over (
                   order by created_at, queue collate "C", partition collate "C", partition_id,
                            base_offset) as place,
               case
                   when request_id is null then created_at
                   else max(created_at) over (partition by request_id)
               end as reach
        from requested
    ), opening as (
        -- 2. A run begins with a segment that no earlier one reaches.
        select reaching.*,
               coalesce(created_at > max(reach) over earlier, true) as opens
        from reaching
        window earlier as (order by place rows between unbounded preceding and 1 preceding)
    ), runs as (
        select opening.*, max(place) filter (where opens) over (order by place) as run
        from opening
    ), parts as (
        -- 3. A run is a position, unless it is too large for a page.
        select runs.*,
               div(sum(bytes) over (partition by run order by place) - bytes, c_position_bytes)
                   as part
        from runs
        where p_is_all or run <= greatest(1, cardinality(p_segments) * 4 / 5)
    ), ranked as (
        select parts.*,
               dense_rank() over (order by run, part) as rank,
               max(created_at) over (partition by run, part) as stamp
        from parts
    ), stored as (
        -- 4. A position's time is its stamp, but at least one tick after the time before it.
        insert into queen.feed_entries (
            tenant, position, place, ts, queue_id, partition_id, end_offset)
        select p_state.tenant, p_state.last_position + rank, place,
               greatest(p_state.resolved_at, max(stamp - rank * c_tick) over (order by rank))
                   + rank * c_tick,
               queue_id, partition_id, end_offset
        from ranked
        returning position, ts
    )
    select greatest(p_state.last_position, max(stored.position)),
           greatest(p_state.resolved_at, max(stored.ts))
    into p_state.last_position, p_state.resolved_at
    from stored;
    return p_state;
end
$$;
