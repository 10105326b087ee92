-- schema.sql describes these. functions/flows/flow_job_changed_v1.sql records the jobs that exist.
create table queen.flow_changes (
    written_by xid8 not null default pg_current_xact_id(),
    written_at timestamptz not null default clock_timestamp(),
    id uuid not null default gen_random_uuid(),
    key text collate "C" not null,
    open int not null default 0,
    cooling int not null default 0,
    resting int not null default 0,
    delayed int not null default 0,
    held_kind smallint,
    due_at timestamptz,
    message_id uuid,
    rests_since timestamptz,
    check_at timestamptz,
    queue text collate "C",
    primary key (written_by, written_at, id)
) with (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = false);

create table queen.flow_keys (
    key text collate "C" not null,
    written_at timestamptz not null,
    open bigint not null,
    cooling bigint not null,
    resting bigint not null,
    delayed bigint not null,
    limited_due_at timestamptz,
    limited_id uuid,
    final_due_at timestamptz,
    final_id uuid,
    rests_since timestamptz,
    primary key (key, written_at)
) with (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = false);

create table queen.flow_agenda (
    queue text collate "C" not null,
    due_at timestamptz not null,
    id uuid not null,
    key text collate "C" not null,
    message_id uuid,
    primary key (queue, due_at, id)
) with (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = false);

create table queen.flow_queues (
    queue text collate "C" not null,
    written_at timestamptz not null,
    served_at timestamptz not null,
    due_at timestamptz,
    id uuid,
    primary key (queue, written_at)
) with (vacuum_truncate = false);

create table queen.flow_arrivals (
    written_by xid8 not null default pg_current_xact_id(),
    written_at timestamptz not null default clock_timestamp(),
    id uuid not null default gen_random_uuid(),
    watch text collate "C" not null,
    partition_id uuid,
    numbers int8range not null,
    primary key (written_by, written_at, id)
) with (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = false);

create table queen.flow_lists (
    name text collate "C" not null,
    written_at timestamptz not null,
    served_at timestamptz not null,
    watch text collate "C" not null,
    partition_id uuid,
    numbers int8multirange not null,
    resume_from bigint,
    changes int not null,
    primary key (name, written_at)
) with (vacuum_truncate = false);

alter table queen.flow_jobs add column listed_at timestamptz not null default '-infinity';
create index flow_jobs_resting on queen.flow_jobs (key, listed_at) where watch = 'rest';
create index flow_jobs_listed on queen.flow_jobs (watch, partition_id, "offset") where watch <> 'failed';
create index flow_jobs_failures on queen.flow_jobs (uuid_hash(message_id)) where watch = 'failed';
