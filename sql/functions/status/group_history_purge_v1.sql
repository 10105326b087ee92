-- group_history_purge_v1: deletes the lag history that is over a day old, the history and activity
-- of deleted groups, and the counts of polls by group that parked_latest_v1 no longer returns.
--
-- Parameters: p_last  no later than the last call; NULL = unknown
-- Algorithm:  a call deletes a bounded number of periods, far more than a measurement adds.
-- Tables:     group_lag_minutes, group_lag_periods, group_activity (delete), parked_minute
--             (update), log_groups (read)
-- Locks:      the parked_minute rows updated; the group_activity rows deleted, SKIP LOCKED. The
--             caller holds the roll-up's advisory lock.
create or replace function queen.group_history_purge_v1(p_last timestamptz)
returns void
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_before constant timestamptz := c_now - interval '1 day 1 minute';
    c_most constant int := 50000;
    c_polls_kept constant interval := '2 minutes';
begin
    update queen.parked_minute counted
    set latest_by_group = null
    where counted.minute >= coalesce(p_last - c_polls_kept, '-infinity')
      and counted.minute < c_now - c_polls_kept
      and counted.latest_by_group is not null;

    delete from queen.group_lag_minutes measured where measured.minute < c_before;
    delete from queen.group_lag_periods gone
    where gone.ctid = any (array(
                  select period.ctid
                  from queen.group_lag_periods period
                  where period.until < c_before
                  order by period.until
                  limit c_most
              ));

    -- One probe of the primary key finds each group that has periods.
    with recursive recorded (group_id) as (
        select min(period.group_id) from queen.group_lag_periods period
        union all
        select (
            select min(period.group_id)
            from queen.group_lag_periods period
            where period.group_id > recorded.group_id
        )
        from recorded
        where recorded.group_id is not null
    )
    delete from queen.group_lag_periods gone
    where gone.ctid = any (array(
                  select period.ctid
                  from queen.group_lag_periods period
                  where period.group_id = any (array(
                                select recorded.group_id
                                from recorded
                                where not exists (
                                          select
                                          from queen.log_groups reader
                                          where reader.id = recorded.group_id
                                      )
                            ))
                  limit c_most
              ));

    delete from queen.group_activity gone
    where gone.ctid = any (array(
                  select activity.ctid
                  from queen.group_activity activity
                  where not exists (
                            select from queen.log_groups reader where reader.id = activity.group_id
                        )
                  for update skip locked
              ));
end
$$;
