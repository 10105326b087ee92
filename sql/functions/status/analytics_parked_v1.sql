-- analytics_parked_v1: the long polls that waited on each queue in each worker, over a window.
--
-- Parameters: p_from, p_to  '' = the last hour
--             p_queue       '' = all
--             p_limit, p_offset
--             p_hosts       the caller may see hosts and workers; otherwise they are summed.
--                 NULL = only without a scope
-- Returns:    the answer of GET /api/v1/analytics/queue-parked-replicas, as text
-- Tables:     queues, parked_minute (read)
-- Locks:      none
create or replace function queen.analytics_parked_v1(
    p_from text, p_to text, p_queue text, p_limit int, p_offset int, p_hosts boolean
)
returns text
language sql stable
as $$
    with w as materialized (
        select x.* from queen.time_window_v1(p_from, p_to, interval '1 hour') as x
    ), named as materialized (
        select q.id::text from queen.queues q where q.name = p_queue
    ), minutes as (
        select m.minute, e.id::uuid,
               case when s.hosts then m.host else '' end as host,
               case when s.hosts then m.worker else 0 end as worker,
               sum(e.polls::int) as polls
        from w
        cross join coalesce(p_hosts, queen.scope_v1() is null) as s (hosts)
        join queen.parked_minute m
            on m.minute >= date_trunc('minute', w.since) and m.minute <= w.until
        cross join lateral (
            select a.key, a.value
            from jsonb_each(m.polls) as a
            where p_queue = ''
            union all
            select n.id, m.polls -> n.id
            from named n
            where p_queue <> '' and m.polls ? n.id
        ) as e (id, polls)
        group by 1, 2, 3, 4
    ), peaks as (
        select queen.time_bucket_v1(w.minutes, m.minute) as bucket,
               m.id, m.host, m.worker,
               max(m.polls) as polls
        from w, minutes m
        group by 1, 2, 3, 4
    ), points as materialized (
        select k.bucket, queen.name_plain_v1(q.name) as name, k.host, k.worker, k.polls
        from peaks k
        join queen.visible_queues_v1() as q on q.id = k.id
        order by 1 desc, 2, 3, 4
        limit p_limit
        offset p_offset
    )
    select json_build_object(
        'timeRange', queen.time_range_json_v1(w.since, w.until),
        'bucketMinutes', w.minutes,
        'series', (
            select coalesce(
                json_agg(
                    json_build_object(
                        'bucket', queen.time_text_v1(p.bucket)::json,
                        'queueName', p.name,
                        'hostname', p.host,
                        'workerId', p.worker,
                        'parkedCount', p.polls)
                    order by p.bucket desc,
                    p.name, p.host, p.worker),
                '[]')
            from points p
        ),
        'replicas', (
            select coalesce(
                json_agg(
                    json_build_object('hostname', r.host, 'workerId', r.worker) order by r.host,
                    r.worker),
                '[]')
            from (select distinct p.host, p.worker from points p) as r
        ))::text
    from w;
$$;
