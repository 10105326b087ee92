-- commits with the functions
-- schema.sql describes what is new.
create table queen.dropped_partitions (
    id uuid not null,
    tenant uuid not null,
    digest bytea,
    erased boolean not null,
    dropped_at timestamptz not null default clock_timestamp(),
    primary key (id)
);
create index dropped_partitions_digest on queen.dropped_partitions (digest)
    where digest is not null;
create index dropped_partitions_time on queen.dropped_partitions (dropped_at);
alter table queen.log_deleted_queues add column name text;
alter table queen.push_receipts add column partition_hash bigint;
alter table queen.sqs_keys add column partition_hash bigint;
