-- commits with the functions
-- schema.sql describes what is new.
alter table queen.log_consumers add column given_up int8multirange;
