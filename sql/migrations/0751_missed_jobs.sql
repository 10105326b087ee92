-- schema.sql describes it.
create table queen.missed_jobs (
    queue_id uuid not null,
    group_id bigint not null,
    ready_at timestamptz not null,
    deleted_at timestamptz not null,
    primary key (queue_id, group_id)
);
