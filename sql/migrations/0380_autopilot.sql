-- What a cursor remembers of its last lease if the broker chose that lease's size (autopilot).
create type queen.lease_sizing as (
    leased_at timestamptz,  -- with claim, the same in all partitions of the lease
    claim int,
    head bigint,            -- its first offset
    seconds int,            -- its length
    renew_at timestamptz,   -- an ack after this time renews it
    alone_upto bigint,      -- messages up to this offset share no lease with other partitions; NULL = none
    batch_limit int         -- messages at most, since a lease expired; NULL = no limit
);

alter table queen.log_consumers
    add column sizing queen.lease_sizing,
    add column expiries_since_late_ack int;  -- NULL = no ack has come after its lease had expired

-- The partitions of each such lease that has several, so that an ack in one can renew the others.
create table queen.lease_partitions (
    worker_id text collate "C" primary key,
    consumer_group text not null,
    partition_ids uuid[] not null
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 500, vacuum_truncate = off);
