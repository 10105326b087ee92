-- The text that a transaction stored with a group's position.
alter table queen.log_consumers add column position_metadata text;
