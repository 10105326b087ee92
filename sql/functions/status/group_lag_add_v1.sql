-- group_lag_add_v1: adds a measurement to the lag history of the groups.
--
-- Parameters: p_series  of metrics_backlog_v1, which has just returned them
--             p_most    the limit of that call
-- Algorithm:  a period lasts while a group's lag and its oldest pending message stay the same. So
--             nothing is written for a group without lag, or for a stopped group in a quiet queue.
-- Tables:     group_lag_periods, group_lag_minutes (insert, update), log_groups (read)
-- Locks:      none; the caller holds the roll-up's advisory lock
create or replace function queen.group_lag_add_v1(p_series jsonb, p_most int)
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_minute constant timestamptz := date_trunc('minute', c_now);
    -- Ages come in whole seconds, and a moment late.
    c_tolerance constant interval := '2 seconds';
    v_lagging queen.group_lag_periods[];
begin
    -- 1. Make a period for each group that lags.
    v_lagging := array(
        select row(
            reader.id, c_minute, 'infinity', (entry ->> 2)::bigint,
            c_now - (entry ->> 3)::bigint * interval '1 second')::queen.group_lag_periods
        from jsonb_array_elements(p_series) as entry,
             queen.log_group_v1((entry ->> 0)::uuid, entry ->> 1) as reader
        where (entry ->> 2)::bigint > 0
    );
    insert into queen.group_lag_minutes (minute, measured_at, complete)
    values (c_minute, c_now, cardinality(v_lagging) < p_most)
    on conflict (minute)
    do update set measured_at = excluded.measured_at, complete = excluded.complete;

    -- 2. End the open periods that no longer hold.
    update queen.group_lag_periods period
    set until = c_minute
    where period.until = 'infinity'
      and not exists (
          select
          from unnest(v_lagging) as measured
          where measured.group_id = period.group_id
            and measured.lag = period.lag
            and measured.oldest between period.oldest - c_tolerance and period.oldest + c_tolerance
      );

    -- 3. Open the new ones. Each replaces one that began in this minute.
    insert into queen.group_lag_periods
    select measured.*
    from unnest(v_lagging) as measured
    where measured.group_id not in (
              select period.group_id
              from queen.group_lag_periods period
              where period.until = 'infinity'
          )
    on conflict (group_id, since)
    do update set until = excluded.until, lag = excluded.lag, oldest = excluded.oldest;
end
$$;
