-- commits with the functions
-- schema.sql describes these.
alter table queen.queues add column jobs_cleared_at timestamptz;
alter table queen.job_attempts add column created_at timestamptz, add column copied_at timestamptz, add column reason text;
alter table queen.log_jobs drop constraint log_jobs_check;
alter table queen.log_groups add column sought_at timestamptz;
alter table queen.log_consumers add column yielded_at timestamptz;
