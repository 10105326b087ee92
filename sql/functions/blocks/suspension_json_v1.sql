-- suspension_json_v1: a tenant's suspension, with the hosts that may still have its requests or
-- spooled pushes.
--
-- Algorithm:  those are the hosts that have not confirmed it, unless their keeper has stopped with
--             an empty spool and no worker connected. A host that runs reports every minute.
-- Tables:     metrics_last, metrics_minute (read)
-- Locks:      none
create or replace function queen.suspension_json_v1(p_suspension queen.blocks)
returns json
language sql stable
as $$
    with unconfirmed as (
        select report.host, report.instance, report.taken_at, figures.spooled,
               report.queue_defaults is null and coalesce(figures.connections, 0) = 0 as has_stopped
        from queen.metrics_last report
        left join lateral (
            select queen.json_number_v1(series.gauges, 'spool_pending') as spooled,
                   queen.json_number_v1(series.gauges, 'database_connections') as connections
            from queen.metrics_minute series
            where series.minute between report.taken_at - interval '3 minutes' and report.taken_at
              and (series.host, series.instance) = (report.host, report.instance)
            order by series.minute desc
            limit 1
        ) as figures on true
        where jsonb_build_array(report.host, report.instance) <> all (p_suspension.confirmed_by)
    ), awaited as (
        select host, instance, taken_at,
               has_stopped or taken_at < now() - interval '3 minutes' as is_away
        from unconfirmed
        where not has_stopped or spooled > 0
    )
    select json_build_object(
        'tenant', p_suspension.tenant,
        'reason', p_suspension.reason,
        'createdAt', queen.time_text_v1(p_suspension.created_at)::json,
        'createdBy', p_suspension.created_by,
        'waitingFor', coalesce(
            json_agg(
                json_build_object(
                    'host', awaited.host,
                    'instance', awaited.instance,
                    'lastSeenAt', queen.time_text_v1(awaited.taken_at)::json,
                    'away', awaited.is_away)
                order by awaited.host, awaited.instance),
            '[]'))
    from awaited;
$$;
