-- schema.sql describes what is new.
alter table queen.queues
    add column reads_from jsonb,
    add column reads_where text,
    add column reads_partition_by text,
    add column reads_start text;

create table queen.queue_sources (
    group_id bigint primary key,
    reader_id uuid not null references queen.queues on delete cascade,
    source_id uuid not null references queen.queues on delete cascade,
    duplicates bigint not null default 0,
    left_out bigint not null default 0,
    obstacle text,
    obstacle_detail text,
    obstacle_at timestamptz,
    unique (reader_id, source_id)
);
create index queue_sources_source on queen.queue_sources (source_id);
