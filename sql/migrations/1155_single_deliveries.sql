-- commits with the functions
-- schema.sql describes it.
alter table queen.log_consumers add column single_offsets int8range;
