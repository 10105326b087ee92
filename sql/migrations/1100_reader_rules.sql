-- commits with the functions
-- schema.sql describes this. A reader now gives every match a copy, so two figures go.
alter table queen.queue_sources
    add column is_leaving boolean not null default false,
    drop column left_out,
    drop column merged_at;

create table queen.reader_rules (
    group_id bigint not null references queen.queue_sources on delete cascade,
    until_epoch bigint not null,
    copies boolean not null,
    condition text,
    condition_version int not null,
    partition_by text,
    keeps_partition boolean not null,
    dedup_by text,
    primary key (group_id, until_epoch)
);
