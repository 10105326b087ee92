-- appends_history_check_v1: the segments of a push whose writers have read a record that the log
-- has lost.
--
-- Parameters: aligned, one element per segment
--             p_offsets, p_ts  of the last record that its writer has read; NULL = no check
-- Returns:    their places, from 1; NULL = none
-- Algorithm:  it judges as a fetch does, and needs no lock, because a stored record never changes.
--             A record that cannot be judged has successors, so the push fails on its offset.
-- Tables:     those of fetch_bounds_v1 and fetch_history_check_v1 (read)
-- Locks:      none
create or replace function queen.appends_history_check_v1(
    p_queues text[], p_partitions text[], p_offsets bigint[], p_ts timestamptz[]
)
returns int[]
language plpgsql stable
as $$
begin
    return (
        select array_agg(mark.place)
        from unnest(p_queues, p_partitions, p_offsets, p_ts)
            with ordinality as mark (queue, partition, at, ts, place)
        cross join lateral queen.fetch_bounds_v1(mark.queue, mark.partition) as bounds
        where mark.ts is not null
          and queen.fetch_history_check_v1(
                  bounds.queue_id, mark.partition, bounds.partition_id, bounds.first_offset,
                  bounds.high, mark.at, mark.ts) = 'HISTORY_CHANGED'
    );
end
$$;
