-- job_late_ack_v1: log_late_ack_v1 for rows of log_jobs. Only one with an expired lease on record
-- is marked.
--
-- Tables:     log_jobs (update)
-- Locks:      log_jobs FOR NO KEY UPDATE SKIP LOCKED: never waits.
create or replace function queen.job_late_ack_v1(
    p_group_id bigint, p_partition_id uuid, p_offsets bigint[]
)
returns void
language plpgsql strict
as $$
declare
    c_now constant timestamptz := clock_timestamp();
begin
    update queen.log_jobs j
    set late_ack_expiries = queen.job_expiries_v1(j, c_now)
    where j.ctid = any (array(
                  select r.place
                  from unnest(p_offsets) as u (off)
                  cross join lateral (
                      select x.ctid as place
                      from queen.log_jobs x
                      where x.group_id = p_group_id
                        and x.partition_id = p_partition_id
                        and x."offset" = u.off
                        and (x.leased_at is not null
                             and (x.due_at < c_now or x.expiries > 0)) is true
                      limit 1
                      for no key update skip locked
                  ) as r
              ));
end
$$;
