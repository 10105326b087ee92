-- group_history_purge_v1: deletes the lag history that is over a day old, and the history and
-- activity of deleted groups.
--
-- Algorithm:  a call deletes a bounded number of periods, far more than a measurement adds.
-- Tables:     group_lag_minutes, group_lag_periods, group_activity (delete), log_groups (read)
-- Locks:      the group_activity rows deleted, SKIP LOCKED; the caller holds the roll-up's advisory
--             lock
create or replace function queen.group_history_purge_v1()
returns void
language plpgsql
as $$
declare
    c_before constant timestamptz := clock_timestamp() - interval '1 day 1 minute';
    c_most constant int := 50000;
begin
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
