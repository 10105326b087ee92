-- schema.sql describes what is new.
alter table queen.schedules add column digest text;

alter table queen.queue_definitions add column worker bytea, add column started_at timestamptz;

alter table queen.workers add column returned_at timestamptz;

create table queen.defining_workers (
    key bytea primary key,
    tenant text not null,
    queues text[] not null,
    started_at timestamptz not null,
    sent_at timestamptz not null
);
create index defining_workers_start on queen.defining_workers (tenant, started_at);
