-- schema.sql describes them.
create table queen.queue_definitions (
    queue_id uuid primary key references queen.queues (id) on delete cascade,
    options jsonb,
    schedules jsonb not null default '{}'
);

create type queen.defined_schedule as (
    queue text,
    key text,
    cron text,
    timezone text,
    every_seconds int,
    partition text,
    payload bytea,
    first_at timestamptz,
    cron_syntax int,
    skips_overlap boolean,
    matched_at timestamptz
);

create table queen.job_receipts (
    partition_id uuid not null,
    "offset" bigint not null,
    created_at timestamptz not null,
    check_at timestamptz not null,
    digest bytea not null,
    primary key (partition_id, "offset", digest)
);
create index job_receipts_due on queen.job_receipts (check_at);

alter table queen.outbox add column job_queue boolean;
