-- job_lease_end_at_v1: when the lease of a new job ends.
--
-- Parameters: p_sized  the broker has chosen the lease's size, so its length counts from
--                 lease_renew_at_v1
create or replace function queen.job_lease_end_at_v1(
    p_now timestamptz, p_seconds int, p_sized boolean
)
returns timestamptz
language sql stable
as $$
    select case when p_sized then queen.lease_renew_at_v1(p_now, p_seconds) else p_now end
        + make_interval(secs => p_seconds);
$$;
