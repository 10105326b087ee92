-- changes indexes concurrently
-- Also holds a row that was given back unstarted after one attempt, which has no ended_at.
create index log_jobs_by_hash on queen.log_jobs (hash)
    where coalesce(ended_at, copied_at) is not null or attempts <> 1 or leased_at is null;
