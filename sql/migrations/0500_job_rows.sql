-- commits with the functions
-- A row for each message that a group has open outside its cursor's batch: a job, a retry or a replay (sql/README.md, "Jobs").
alter table queen.queues add column lease_scope text; -- NULL = never set
drop index queen.queues_spread;
create index queues_spread on queen.queues (id) where spread > 0 or lease_scope = 'message';

create type queen.job_lease as (leased_at timestamptz, head bigint, jobs int, done boolean);
alter table queen.log_consumers add column jobs_floor timestamptz, add column job_leases queen.job_lease[];

create table queen.log_jobs (
    group_id bigint not null,
    partition_id uuid not null,
    "offset" bigint not null,
    due_at timestamptz not null,
    leased_at timestamptz,
    ended_at timestamptz,
    attempts int not null default 0,
    failures int not null default 0,
    expiries int not null default 0,
    renews int,
    late_ack_expiries int,
    alone boolean not null default true,
    worker_id text collate "C",
    hash bytea,
    last_error text,
    created_at timestamptz,
    copied_at timestamptz,
    blob bytea,
    primary key (group_id, partition_id, "offset"),
    check (num_nonnulls(created_at, copied_at, blob) in (0, 3))
) with (autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 1000,
        autovacuum_vacuum_cost_delay = 0, vacuum_truncate = off);
alter table queen.log_jobs alter column blob set storage external;

-- The conditions keep a look-up by the primary key from using these indexes.
create index log_jobs_due on queen.log_jobs (group_id, partition_id, due_at, "offset") where due_at is not null;
create index log_jobs_lease on queen.log_jobs (worker_id) where leased_at is not null;
create index log_jobs_copies on queen.log_jobs (group_id, copied_at) where copied_at is not null;

create index log_timers_scheduled on queen.log_timers (queue, deliver_at, message_id) where deliver_at is not null;

create table queen.cancelled_timers (
    queue_id uuid not null references queen.queues on delete cascade,
    message_id uuid not null,
    hash bytea not null,
    partition text not null,
    blob bytea not null,
    created_at timestamptz not null,
    cancelled_at timestamptz not null,
    kept_until timestamptz not null,
    primary key (queue_id, message_id)
);
create index cancelled_timers_expiry on queen.cancelled_timers (kept_until);
create index cancelled_timers_hash on queen.cancelled_timers (hash);

alter table queen.log_dlq add column attempts int;
