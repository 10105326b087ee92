-- commits with the functions
-- schema.sql describes these.
alter table queen.log_consumers add column passed_over bigint;
alter type queen.lease_expiries add attribute spans int8range[];
alter table queen.log_jobs add column reason text;
alter table queen.log_groups add column keeps_state boolean;
alter table queen.log_partitions add column first_offset bigint;

drop index queen.log_jobs_due;
alter index queen.log_jobs_due_covering rename to log_jobs_due;

create table queen.queue_sizes (
    queue_id uuid primary key,
    pending bigint not null,
    pushed bigint not null,
    counted_at timestamptz not null,
    shared_until timestamptz not null
);
