-- commits with the functions
-- Functions take segments as one value. schema.sql describes the type.
create type queen.segments as (
    counts int[], hashes bytea[], queues text[], partitions text[], partition_ids uuid[],
    vouch_from bigint[], vouch_upto bigint[], vouch_upto_at timestamptz[],
    vouch_unknown_at timestamptz[],
    suspect_segments int[], suspect_items int[], suspect_counts int[], suspect_offsets bigint[]
);

alter type queen.pushes_part
    drop attribute queues, drop attribute partitions, drop attribute counts, drop attribute hashes,
    drop attribute verified_ids, drop attribute verified_from, drop attribute verified,
    drop attribute verified_at, drop attribute unverified_at, drop attribute suspect_segments,
    drop attribute suspect_items, drop attribute suspect_counts, drop attribute suspect_offsets;
