-- job_attempts_trim_due_v1: whether the end of this attempt trims the job's entries. A job may be
-- postponed without end.
create or replace function queen.job_attempts_trim_due_v1(p_attempts int)
returns boolean
language sql immutable
as $$
    select p_attempts % 20 = 0;
$$;
