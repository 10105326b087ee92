-- scope_lag_v1: the overview's lag figures for the caller's queues. The stored figures span all tenants.
--
-- Tables:     those of consumer_lag_v1 (read)
create or replace function queen.scope_lag_v1()
returns jsonb
language sql stable
as $$
    select jsonb_object_agg(t.measure, t.summary)
    from (select m.measure, jsonb_build_object(
                     'avg', round(avg(m.value)), 'median', percentile_disc(0.5) within group (order by m.value),
                     'min', min(m.value), 'max', max(m.value)) as summary
          from queen.consumer_lag_v1(null) as c
          cross join lateral (values ('time', queen.seconds_since_v1(c.oldest)), ('offset', c.lag)) as m (measure, value)
          where c.lag > 0
          group by m.measure) as t;
$$;
