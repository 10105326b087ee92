-- The parts of a transaction. schema.sql describes these.
create type queen.kv_part as (ops jsonb, value_texts text[]);

create type queen.timers_part as (
    ops text[], queues text[], keys text[], partitions text[], delays_us bigint[], txns bytea[],
    message_ids uuid[], hashes bytea[], flows jsonb, members int[]
);

create type queen.pushes_part as (
    queues text[], partitions text[], counts int[], hashes bytea[],
    verified_ids uuid[], verified_from bigint[], verified bigint[], verified_at timestamptz[],
    unverified_at timestamptz[],
    suspect_segments int[], suspect_items int[], suspect_counts int[], suspect_offsets bigint[],
    expected_offsets bigint[], expected_ids uuid[], key_digests bytea[], key_ids uuid[]
);

create type queen.acks_part as (
    leases text[], partition_ids uuid[], groups text[], workers text[], batch_ends bigint[],
    batch_counts int[], hashes bytea[], statuses text[], errors jsonb, lease_partition_ids uuid[],
    restores boolean
);

create type queen.letters_part as (
    places int[], offsets bigint[], message_ids uuid[], txns bytea[], payloads bytea[],
    errors text[]
);

create type queen.limits_part as (queues text[], counts int[], requests int[], acked_by int[]);
