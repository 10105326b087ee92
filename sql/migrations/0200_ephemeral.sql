-- Ephemeral queues. Only declarations are logged: a crash or failover empties the other tables.
create table queen.ephemeral_declarations (
    name text collate "C" primary key,
    options jsonb not null                  -- only those that were set
);

-- The lock on a queue's row covers its rows in the tables below.
create unlogged table queen.ephemeral_queues (
    id uuid primary key default gen_random_uuid(), -- part of every message id; new after a reset or crash
    name text collate "C" not null unique,
    last_seq bigint not null default 0,
    length bigint not null default 0,
    bytes bigint not null default 0,
    dropped_bounds bigint not null default 0,
    dropped_ttl bigint not null default 0,
    dropped_retry bigint not null default 0,
    used_at timestamptz not null default now()
) with (fillfactor = 50, vacuum_truncate = off);

create unlogged table queen.ephemeral_messages (
    queue_id uuid not null references queen.ephemeral_queues on delete cascade,
    seq bigint not null,
    partition text collate "C" not null,
    bytes int not null,                     -- of the payload before encryption
    created_at timestamptz not null,
    payload bytea not null,
    primary key (queue_id, seq)
) with (autovacuum_vacuum_cost_delay = 0, vacuum_truncate = off);
-- The partition comes first, so that no plan takes this index for a search by sequence number.
create index ephemeral_messages_partition on queen.ephemeral_messages (partition, queue_id, seq);

-- A group's subscription to one partition or to all. The group has received a message if either
-- cursor has reached it.
create unlogged table queen.ephemeral_cursors (
    queue_id uuid not null references queen.ephemeral_queues on delete cascade,
    partition text collate "C" not null,    -- '' = all
    consumer_group text collate "C" not null,
    delivered bigint not null default 0,
    skipped bigint not null default 0,      -- messages dropped before the group received them
    used_at timestamptz not null default now(),
    primary key (queue_id, partition, consumer_group)
) with (fillfactor = 50, vacuum_truncate = off);

-- A message that a group has received and not completed.
create unlogged table queen.ephemeral_leases (
    queue_id uuid not null,
    seq bigint not null,
    consumer_group text collate "C" not null,
    attempts int not null,                  -- deliveries before the latest one
    expires_at timestamptz not null,        -- in the past: due for redelivery
    primary key (queue_id, seq, consumer_group),
    foreign key (queue_id, seq) references queen.ephemeral_messages on delete cascade
) with (autovacuum_vacuum_cost_delay = 0, vacuum_truncate = off);
create index ephemeral_leases_due on queen.ephemeral_leases (consumer_group, expires_at);
