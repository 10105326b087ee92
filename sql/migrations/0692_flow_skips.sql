-- schema.sql describes this.
create table queen.flow_skips (
    group_id bigint not null references queen.log_groups (id) on delete cascade,
    partition_id uuid not null,
    offsets int8multirange not null,
    primary key (group_id, partition_id)
);
