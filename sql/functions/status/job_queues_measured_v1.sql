-- job_queues_measured_v1: the groups of some job queues, with the counts that the keeper has last stored (metrics_jobs_v1).
--
-- Returns:    {queues, queuesTotal} of GET /api/v1/resources/jobs, those with the most open jobs first
-- Tables:     queues, stats, those of job_groups_v1 (read)
-- Locks:      none
create or replace function queen.job_queues_measured_v1(p_queue_ids uuid[], p_limit int)
returns json
language sql stable
as $$
    with measured as materialized (
        select (e.value ->> 'queue')::uuid as id, coalesce(e.value ->> 'group', '') as name, e.value -> 'states' as counts,
               case when e.value ->> 'noWorker' is not null then json_build_object('noWorker', true) end as mark
        from queen.stats s, jsonb_array_elements(s.value -> 'groups') as e
        where s.topic = 'jobs'
    ), groups as (
        select q.name, g.consumer_group, m.counts, m.mark, count(*) over () as total,
               row_number() over (order by (m.counts ->> 'ready')::bigint + (m.counts ->> 'running')::bigint + (m.counts ->> 'retrying')::bigint
                                           + coalesce((m.counts ->> 'held')::bigint, 0) desc nulls last,
                                           q.name, g.consumer_group) as place
        from queen.queues q
        left join lateral queen.job_groups_v1(q.id) as g on true
        left join measured m on m.id = q.id and m.name = coalesce(g.consumer_group, '')
        where q.id = any (p_queue_ids)
    )
    select json_build_object(
        'queues', coalesce(json_agg(queen.json_extend_v1(json_build_object(
            'queue', queen.name_plain_v1(g.name), 'consumerGroup', g.consumer_group, 'counts', g.counts), g.mark)
                                    order by g.place), '[]'),
        'queuesTotal', coalesce(max(g.total), 0))
    from groups g where g.place <= p_limit;
$$;
