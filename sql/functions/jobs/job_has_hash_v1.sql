-- job_has_hash_v1: false if an ack's transaction id is not that of the row. A row lacks its hash if
-- that was purged before the claim.
create or replace function queen.job_has_hash_v1(p_job queen.log_jobs, p_hash bytea)
returns boolean
language sql immutable
as $$
    select (substr(p_job.hash, 1, 8) = substr(p_hash, 1, 8)) is not false;
$$;
