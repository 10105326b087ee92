-- schema.sql describes it.
alter table queen.flow_jobs add column replays jsonb;
