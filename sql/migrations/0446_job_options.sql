-- The options of job queues. NULL = never set.
alter table queen.queues add column profile text, add column spread int, add column retry_mode text;
