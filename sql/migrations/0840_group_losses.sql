-- schema.sql describes it.
create table queen.group_losses (
    queue_id uuid not null,
    group_id bigint not null,
    messages bigint not null,
    oldest timestamptz not null,
    lost_at timestamptz not null,
    missed_since timestamptz,
    missed_at timestamptz,
    primary key (queue_id, group_id)
);
