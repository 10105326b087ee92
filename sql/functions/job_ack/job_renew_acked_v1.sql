-- job_renew_acked_v1: log_renew_acked_v1 for jobs.
--
-- Parameters: p_workers  lease ids; NULL = none, and the function is not entered
-- Returns:    true
-- Tables:     log_jobs (update)
-- Locks:      log_jobs FOR NO KEY UPDATE SKIP LOCKED: never waits.
create or replace function queen.job_renew_acked_v1(p_workers text[])
returns boolean
language plpgsql strict
as $$
declare
    c_now constant timestamptz := clock_timestamp();
begin
    update queen.log_jobs j
    set due_at = queen.lease_renew_at_v1(c_now, j.renews) + make_interval(secs => j.renews)
    where j.ctid = any (array(
                  select x.ctid
                  from queen.log_jobs x
                  where x.worker_id = any (p_workers)
                    and x.leased_at is not null
                    and (x.due_at >= c_now) is true
                    and queen.job_renews_v1(x, c_now)
                  for no key update skip locked
              ));
    return true;
end
$$;
