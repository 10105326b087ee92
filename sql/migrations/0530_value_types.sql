-- What functions pass to each other. schema.sql describes these.
create type queen.vouch as (upto bigint[], start bigint[], ids uuid[], upto_at timestamptz[], unverified_at timestamptz[]);
create type queen.suspects as (segments int[], items int[], counts int[], offsets bigint[]);
create type queen.push_result as (ordinal int, status int, partition_id uuid, base_offset bigint, created_at timestamptz, dup_index int[],
    dup_offset bigint[], accepted boolean, told bytea, unknown_at timestamptz, behind boolean);

create type queen.pop_requests as (budgets int[], max_partitions int[], lease_seconds int[], workers text[], auto_ack boolean[], hold_ms int[],
    most_bytes int, cut_bytes int, chosen text[], retry_widths int[]);
create type queen.pop_result as (claim int, queue text, partition_id uuid, partition text, batch_end bigint, lease_seconds int, attempt int,
    base_offset bigint, start_idx int, take int, created_at timestamptz, blob bytea, retry_after_ms int, conflation boolean, conflated int,
    held boolean, auto_partitions int, auto_batch int, blocked boolean, last_error text);
create type queen.served_segment as (claim int, rank bigint, queue text, partition_id uuid, partition text, batch_end bigint, lease_seconds int,
    attempt int, base_offset bigint, start_idx int, take int, created_at timestamptz, blob bytea, more boolean, last_error text);

create type queen.ack_signal as (status text, "offset" bigint, hashes jsonb, named bigint);
create type queen.cursor_acks as (place int, partition_id uuid, consumer_group text, worker text, batch_end bigint, batch_count int, hashes bytea,
    statuses text, errors jsonb);
create type queen.letter_snapshot as (place int, "offset" bigint, message_id uuid, txn bytea, payload bytea, error text);
