-- schema.sql describes what is new.
alter table queen.queues add column reads_dedup_by text;

alter table queen.queue_sources
    add column condition_version int not null default 0,
    add column merged_at timestamptz;

create table queen.reader_counts (
    group_id bigint not null references queen.queue_sources on delete cascade,
    generation bigint not null,
    condition_version int not null,
    judged bigint not null,
    matched bigint not null,
    primary key (group_id, generation)
);
