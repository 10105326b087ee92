-- Apart from the columns, so that reads go on while the tables are scanned.
create index log_timers_written on queen.log_timers (written_by, visible_at) where written_by is not null;
create index schedules_written on queen.schedules (written_by, visible_at) where written_by is not null;
create unique index schedules_generations on queen.schedules (queue, key, generation);
create unique index job_keys_generations on queen.job_keys (digest, generation);
