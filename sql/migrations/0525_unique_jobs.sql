-- commits with the functions
-- schema.sql describes these.
create table queen.job_keys (
    digest bytea primary key,
    queue text not null,
    hash bytea not null,
    txn bytea not null,
    message_id uuid not null,
    claimed_at timestamptz not null,
    due_at timestamptz not null,
    check_at timestamptz not null
) with (autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 1000);
create index job_keys_check on queen.job_keys (check_at);

alter table queen.outbox add column unique_key text;
alter table queen.schedules add column skips_overlap boolean not null default false, add column last_job_id uuid,
    add column skipped bigint not null default 0, add column skipped_at timestamptz, add column skip_reason text;
