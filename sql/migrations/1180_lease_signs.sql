-- commits with the functions
-- schema.sql describes what is new.
alter table queen.log_consumers
    add column released_leased_at timestamptz,
    add column released_head bigint,
    add column renewed_at timestamptz;
alter table queen.log_jobs add column renewed_at timestamptz;
