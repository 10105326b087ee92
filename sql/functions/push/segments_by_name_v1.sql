-- segments_by_name_v1: segments for partitions that may not exist yet, without vouches.
create or replace function queen.segments_by_name_v1(
    p_queues text[], p_partitions text[], p_counts int[], p_hashes bytea[]
)
returns queen.segments
language sql immutable
as $$
    select row(
        p_counts, p_hashes, p_queues, p_partitions, null, null, null, null, null, null, null, null,
        null)::queen.segments
$$;
