-- The ids of old segments that are being consumed. Acks read them here once log_txns is purged.
create table queen.log_old_txns (
    partition_id uuid not null,
    base_offset bigint not null,
    end_offset bigint not null,
    kept_at timestamptz not null default now(),
    hashes bytea,  -- as in log_txns; NULL until a worker has read the blob
    blob bytea,    -- a leased segment that retention has deleted
    primary key (partition_id, base_offset),
    check ((hashes is null) <> (blob is null))
) with (autovacuum_vacuum_cost_delay = 0, vacuum_truncate = off);
alter table queen.log_old_txns alter column hashes set storage external, alter column blob set storage external;
create index log_old_txns_kept on queen.log_old_txns (kept_at);
