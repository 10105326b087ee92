-- commits with the functions
-- schema.sql describes these.
alter table queen.log_timers add column postpones boolean;
alter table queen.push_receipts add column hash bytea, add column postponed boolean;
alter type queen.timer_push add attribute original_held boolean;
