-- commits with the functions
-- schema.sql describes what is new.
create table queen.group_options (
    queue_id uuid not null references queen.queues (id) on delete cascade,
    consumer_group text not null,
    overrides jsonb not null,
    primary key (queue_id, consumer_group)
);
alter table queen.queues add column has_group_options boolean;
