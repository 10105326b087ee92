-- schema.sql describes what is new.
alter table queen.queues add column retention_keep_last int;
alter table queen.log_partitions add column spared_until bigint;

create table queen.log_spared (
    partition_id uuid primary key references queen.log_catalog on delete cascade,
    queue_id uuid not null,
    oldest_live_at timestamptz not null,
    keep_last int not null
);
create index log_spared_keep_last on queen.log_spared (queue_id, keep_last);
create index log_spared_oldest_live on queen.log_spared (queue_id, oldest_live_at);
