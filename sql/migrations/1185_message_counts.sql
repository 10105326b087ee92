-- commits with the functions
-- schema.sql describes what is new.
alter table queen.log_consumers add column completed bigint not null default 0;
alter table queen.log_catalog add column completed bigint[];
create table queen.count_changes (
    group_id bigint not null,
    messages bigint not null default 0,
    failed bigint not null default 0,
    queue_id uuid
);
alter table queen.count_changes replica identity full; -- or a publication would forbid deletes
create table queen.message_counts (
    queue_id uuid not null,
    group_id bigint not null,
    banked bigint not null,
    messages bigint not null,
    failed bigint not null,
    changed_at timestamptz not null,
    primary key (queue_id, group_id)
);
