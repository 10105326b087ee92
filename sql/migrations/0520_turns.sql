-- commits with the functions
-- schema.sql describes these.
alter table queen.log_consumers add column passed_over bigint;
alter type queen.lease_expiries add attribute spans int8range[];
alter table queen.log_jobs add column reason text;
alter table queen.log_groups add column keeps_state boolean;
alter table queen.log_partitions add column first_offset bigint;

drop index queen.log_jobs_due;
create index log_jobs_due on queen.log_jobs (group_id, partition_id, due_at, "offset") include (leased_at, ended_at, copied_at)
    where due_at is not null;
create index log_jobs_returned on queen.log_jobs (hash) where coalesce(ended_at, copied_at) is not null or attempts <> 1;
create index log_timers_queue_due on queen.log_timers (queue, visible_at, updated_at, message_id) where visible_at is not null;

create table queen.queue_sizes (
    queue_id uuid primary key,
    pending bigint not null,
    pushed bigint not null,
    counted_at timestamptz not null,
    shared_until timestamptz not null
);
