-- commits with the functions
-- schema.sql describes what is new.
create type queen.reprieve as (
    count int,
    expiries int,
    deadline timestamptz,
    waits_until timestamptz
);
alter type queen.lease_expiries add attribute reprieve queen.reprieve;
alter table queen.log_jobs add column reprieve queen.reprieve;
alter table queen.log_groups
    add column crashed_at timestamptz,
    add column turn_sought_at timestamptz,
    add column turn_look_took interval,
    add column turn_line_ends_at timestamptz;
