-- commits with the functions
-- schema.sql describes what is new.
alter table queen.log_consumers
    add column released_leased_at timestamptz,
    add column released_head bigint,
    add column renewed_at timestamptz;
alter table queen.log_jobs add column renewed_at timestamptz;
create type queen.why_cursor as (
    partition_id uuid,
    partition text,
    consumer_group text,
    lease_id text,
    unread bigint,
    head_at timestamptz,
    active_at timestamptz,
    attempts int,
    reason text,
    room text
);
