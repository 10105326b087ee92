-- Messages that a transaction completed only by acking a later one. Each may still have its own step, once.
create table queen.log_passed (
    partition_id uuid not null,
    consumer_group text not null,
    worker_id text not null,  -- the lease that delivered them
    hashes bytea[] not null,
    lease_expires_at timestamptz not null,
    primary key (worker_id, partition_id, consumer_group)
) with (autovacuum_vacuum_cost_delay = 0, vacuum_truncate = off);
create index log_passed_expiry on queen.log_passed (lease_expires_at);
