-- schema.sql describes this.
alter table queen.log_timers add column is_job boolean;
