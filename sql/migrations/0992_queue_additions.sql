-- schema.sql describes what is new.
alter table queen.queue_sizes
    add column expires_at timestamptz,
    add column limited_at timestamptz,
    add column unseen xid8[],
    add column unseen_from xid8;

create table queen.queue_additions (
    queue_id uuid not null,
    writer xid8 not null default pg_current_xact_id(),
    messages bigint,
    primary key (queue_id, writer)
);
