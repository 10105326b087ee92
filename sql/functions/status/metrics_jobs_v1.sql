-- metrics_jobs_v1: measures the groups of all tenants' job queues, for the scrapes of the next
-- minute.
--
-- Parameters: p_groups  how many are kept: in turn those with the most recent failures, ready jobs
--                 and waiting time
-- Returns:    {omitted, groups: [{queue: its id, group: null if the queue has none,
--             age: in seconds,
--             states: of job_counts_v1 and job_held_json_v1, outcomes: of job_outcomes_v1,
--             noWorker: the seconds of why_no_worker_v1, or null}], flows: of metrics_flows_v1}
-- Tables:     queues, log_catalog, those of the functions called (read)
-- Locks:      none
create or replace function queen.metrics_jobs_v1(p_groups int)
returns jsonb
language sql stable
as $$
    with measured as materialized (
        select q.id, g.consumer_group, c.ready, o.failed,
               to_jsonb(c) || q.held as states,
               to_jsonb(o) as outcomes,
               case
                   when c.ready > 0
                       then queen.job_ready_since_v1(q.id, coalesce(g.consumer_group, ''))
               end as since
        from (
            select x.id,
                   k.id as partition_id,
                   coalesce(queen.job_held_json_v1(x.name)::jsonb, '{}') as held
            from queen.queues x
            left join lateral queen.log_catalog_named_v1(
                x.id, queen.job_partition_name_v1()) as k on true
            where k.id is not null or queen.spread_in_effect_v1(x.spread, x.lease_scope) < 0
            offset 0
        ) as q
        left join lateral queen.job_groups_v1(q.id) as g on true
        cross join lateral queen.job_counts_v1(q.id, g.consumer_group) as c
        cross join lateral queen.job_outcomes_v1(g, q.partition_id) as o
    )
    select jsonb_build_object(
        'omitted', (select count(*) from measured) - count(*),
        'flows', queen.metrics_flows_v1(
            array(select m.id from measured m where m.states ? 'held'), p_groups),
        'groups', coalesce(
            jsonb_agg(
                jsonb_build_object(
                    'queue', k.id,
                    'group', k.consumer_group,
                    'age', queen.seconds_since_v1(k.since),
                    'states', k.states,
                    'outcomes', k.outcomes,
                    'noWorker', (
                        select queen.seconds_since_v1(n.since)
                        from queen.queues q, queen.why_no_worker_v1(q, k.consumer_group) as n
                        where q.id = k.id
                          and (k.ready > 0 or exists (select from queen.missed_jobs_v2(k.id)))
                    ))),
            '[]'))
    from (
        select m.*
        from measured m
        order by least(
                     count(*) over (order by m.failed desc), count(*) over (order by m.ready desc),
                     count(*) over (order by m.since)),
                 m.failed desc, m.id, m.consumer_group
        limit p_groups
    ) as k;
$$;
