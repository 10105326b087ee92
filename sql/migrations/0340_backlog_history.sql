-- The backlog of the last hour. A past backlog is the latest one minus the changes since, so a queue whose
-- backlog stands still needs no rows.

alter table queen.queue_usage
    add column pending bigint not null default 0,
    add column processing bigint not null default 0;

-- The minutes in which the queues were measured.
create table queen.backlog_minutes (
    minute timestamptz primary key
);

-- By how much the measurements of a minute differ from the one before them.
create table queen.backlog_changes (
    queue_id uuid not null,
    minute timestamptz not null,
    pending bigint not null,
    processing bigint not null,
    primary key (queue_id, minute)
);
create index backlog_changes_minute on queen.backlog_changes (minute);
