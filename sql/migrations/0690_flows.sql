-- schema.sql describes these.
create table queen.flow_jobs (
    message_id uuid primary key,
    key text collate "C" not null,
    state text collate "C" not null,
    kind smallint not null,
    due_at timestamptz not null,
    concurrency int,
    cooldown_seconds float8,
    after text,
    queue text collate "C" not null,
    timer_key text collate "C" not null,
    partition_id uuid,
    "offset" bigint,
    watch text collate "C",
    ended_at timestamptz,
    cools_until timestamptz,
    redriven boolean
) with (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = false);
create index flow_jobs_key on queen.flow_jobs (key, state, kind, due_at, message_id) where key is not null;
create index flow_jobs_offset on queen.flow_jobs (partition_id, "offset") where "offset" is not null;
create index flow_jobs_new on queen.flow_jobs (partition_id, "offset", due_at) where watch = 'new';
create index flow_jobs_watch on queen.flow_jobs (watch, due_at, message_id) where watch is not null;
create index flow_jobs_cooling on queen.flow_jobs (key, cools_until) where cools_until is not null;
create index flow_jobs_final on queen.flow_jobs (queue, key) where state = 'held' and after = 'completed';

create table queen.flow_wakeups (
    due_at timestamptz not null,
    id uuid not null default gen_random_uuid(),
    key text collate "C" not null,
    primary key (due_at, id)
) with (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = false);

create type queen.timer_push as (
    queue text,
    key text,
    partition text,
    deliver_at timestamptz,
    txn bytea,
    message_id uuid,
    hash bytea,
    blob bytea,
    may_postpone boolean,
    undelayed boolean,
    flow jsonb
);

alter table queen.outbox add column flow jsonb;
create index outbox_flow on queen.outbox ((flow ->> 'key') collate "C") where flow is not null;
alter table queen.log_timers add column in_flow boolean;
