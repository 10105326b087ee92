-- schema.sql describes these.
alter table queen.flow_jobs add column replayed_for bigint, add column replayed_at timestamptz;
