-- schema.sql describes what is new.
alter table queen.workers add column stopping_at timestamptz;
