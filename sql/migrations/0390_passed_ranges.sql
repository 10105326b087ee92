-- The offsets that an ack settled without naming all of them. A step turns them into rows of log_passed.
create table queen.log_passed_ranges (
    partition_id uuid not null,
    consumer_group text not null,
    worker_id text not null,      -- the lease that delivered them
    first_offset bigint not null,
    last_offset bigint not null,
    named bytea not null,         -- the ack's own hashes, 16 bytes each
    lease_expires_at timestamptz not null,
    primary key (worker_id, partition_id, consumer_group, first_offset)
) with (autovacuum_vacuum_cost_delay = 0, vacuum_truncate = off);
create index log_passed_ranges_expiry on queen.log_passed_ranges (lease_expires_at);
