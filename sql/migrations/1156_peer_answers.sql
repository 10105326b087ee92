-- commits with the functions
-- schema.sql describes it.
alter table queen.metrics_last add column answered_at timestamptz;
