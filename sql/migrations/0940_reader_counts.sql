-- schema.sql describes what is new.
alter table queen.queues add column reads_dedup_by text;

alter table queen.queue_sources
    add column judged bigint not null default 0,
    add column matched bigint not null default 0,
    add column condition_version int not null default 0,
    add column merged_at timestamptz;
