-- A step of its own, so that only writers of open jobs wait for it.
create index log_jobs_due_covering on queen.log_jobs (group_id, partition_id, due_at, "offset") include (leased_at, ended_at, copied_at)
    where due_at is not null;
create index log_jobs_returned on queen.log_jobs (hash) where coalesce(ended_at, copied_at) is not null or attempts <> 1;
