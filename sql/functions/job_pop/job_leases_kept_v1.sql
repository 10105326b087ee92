-- job_leases_kept_v1: the leases that a job cursor remembers for job_width_v1, which are the last
-- 64.
create or replace function queen.job_leases_kept_v1(p_leases queen.job_lease[])
returns queen.job_lease[]
language sql immutable
as $$
    select p_leases[cardinality(p_leases) - 63 :];
$$;
