-- log_passed_purge_v1: one bounded step of purging log_passed and log_passed_ranges.
--
-- Parameters: p_max_rows  for each table; p_keep_s  how long a row outlives its lease
-- Returns:    rows deleted
-- Tables:     log_passed, log_passed_ranges (delete)
-- Locks:      their rows FOR UPDATE SKIP LOCKED
create or replace function queen.log_passed_purge_v1(p_max_rows int, p_keep_s int)
returns bigint
language sql
as $$
    with gone as (
        delete from queen.log_passed k
        where k.ctid = any (array(
                      select x.ctid
                      from queen.log_passed x
                      where x.lease_expires_at < now() - make_interval(secs => p_keep_s)
                      order by x.lease_expires_at
                      limit p_max_rows
                      for update skip locked
                  ))
        returning 1
    ), gone_ranges as (
        delete from queen.log_passed_ranges r
        where r.ctid = any (array(
                      select x.ctid
                      from queen.log_passed_ranges x
                      where x.lease_expires_at < now() - make_interval(secs => p_keep_s)
                      order by x.lease_expires_at
                      limit p_max_rows
                      for update skip locked
                  ))
        returning 1
    )
    select (select count(*) from gone) + (select count(*) from gone_ranges);
$$;
