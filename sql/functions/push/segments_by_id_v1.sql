-- segments_by_id_v1: segments for partitions that exist, without names or vouches.
create or replace function queen.segments_by_id_v1(
    p_partition_ids uuid[], p_counts int[], p_hashes bytea[]
)
returns queen.segments
language sql immutable
as $$
    select row(
        p_counts, p_hashes, null, null, p_partition_ids, null, null, null, null, null, null, null,
        null)::queen.segments
$$;
