-- commits with the functions
-- schema.sql describes these.
create type queen.consumption as (total bigint, at timestamptz);
alter table queen.log_consumers add column consumption queen.consumption;

alter table queen.parked_minute add column latest_by_group jsonb;

create table queen.group_activity (
    group_id bigint not null primary key,
    popped_at timestamptz,
    acked_at timestamptz,
    job_acked_at timestamptz
) with (fillfactor = 50);

create table queen.group_lag_minutes (
    minute timestamptz not null primary key,
    measured_at timestamptz not null,
    complete boolean not null
);

create table queen.group_lag_periods (
    group_id bigint not null,
    since timestamptz not null,
    until timestamptz not null,
    lag bigint not null,
    oldest timestamptz not null,
    primary key (group_id, since)
);
create index group_lag_periods_until on queen.group_lag_periods (until);
