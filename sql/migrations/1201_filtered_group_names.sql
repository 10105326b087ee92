-- commits with the functions
-- schema.sql describes what is new.
alter table queen.queues add column filtered_groups text[];
