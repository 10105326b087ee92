-- commits with the functions
-- These only told which schedules an earlier keeper could parse, and whether a worker could
-- restore purged hashes.
alter table queen.schedules drop column cron_syntax;
alter type queen.defined_schedule drop attribute cron_syntax;
alter type queen.acks_part drop attribute restores;
