-- commits with the functions
-- schema.sql describes what is new.
create table queen.retired_partitions (
    queue_id uuid not null,
    digest bytea not null,
    id uuid not null,
    next_offset bigint not null,
    last_created_at timestamptz not null,
    primary key (queue_id, digest)
);
alter table queen.log_partitions add column resumed_offset bigint;
create index log_spans_bytes on queen.log_spans (queue_id, bytes);
alter type queen.pushes_part
    add attribute previous_offsets bigint[],
    add attribute previous_ts timestamptz[];
