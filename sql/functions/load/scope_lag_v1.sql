-- scope_lag_v1: the overview's lag figures for the caller's queues. The stored figures span all
-- tenants.
--
-- Tables:     queues, those of log_active_v1 and present_lag_v1 (read)
create or replace function queen.scope_lag_v1()
returns jsonb
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select jsonb_object_agg(t.measure, t.summary)
    from (
        select m.measure,
               jsonb_build_object(
                   'avg', round(avg(m.value)),
                   'median', percentile_disc(0.5) within group (order by m.value),
                   'min', min(m.value),
                   'max', max(m.value)) as summary
        from queen.visible_queues_v1() as q
        cross join lateral queen.served_groups_v1(q) as served
        cross join lateral queen.log_active_v1(served.serving_id) as a
        cross join lateral queen.present_lag_v1(a.id) as c
        cross join lateral (
            values ('time', queen.seconds_since_v1(c.oldest)), ('offset', c.lag)
        ) as m (measure, value)
        group by m.measure
    ) as t;
$$;
