-- schema.sql describes this.
alter table queen.log_consumers add column shelved boolean;
