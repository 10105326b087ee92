-- schema.sql describes this.
create table queen.queue_changes (
    id uuid primary key default gen_random_uuid(),
    queue_hash bigint not null
);
create index queue_changes_queue on queen.queue_changes (queue_hash);
