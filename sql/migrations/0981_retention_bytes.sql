-- schema.sql describes what is new.
alter table queen.queues add column retention_bytes bigint;
create index queues_size_limited on queen.queues (id) where retention_enabled and retention_bytes > 0;

create table queen.queue_bytes (
    queue_id uuid not null,
    generation bigint not null default 0,
    bytes bigint not null default 0,
    is_complete boolean not null default false,
    pass_at timestamptz not null default '-infinity',
    horizon timestamptz not null default '-infinity',
    next_write_at timestamptz,
    primary key (queue_id, generation)
);

create table queen.log_spans (
    queue_id uuid not null,
    partition_id uuid not null,
    base_offset bigint not null,
    end_offset bigint not null,
    segments int not null,
    bytes bigint not null,
    primary key (queue_id, partition_id, end_offset)
);

create table queen.log_recounts (
    queue_id uuid not null,
    partition_id uuid not null
);
create index log_recounts_queue on queen.log_recounts (queue_id);
alter table queen.log_recounts replica identity full;
