-- workers_list_v1: the answer of GET /api/v1/workers. A confined caller sees only the queues of its claim.
--
-- Parameters: p_queue  '' = any
-- Tables:     workers, worker_queues (read)
-- Locks:      none
create or replace function queen.workers_list_v1(p_queue text, p_limit int, p_offset int)
returns text
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    with mine as materialized (
        select w.*, case when w.seen_at < clock_timestamp() - interval '45 seconds' then w.seen_at end as lost_at
        from queen.workers w
        cross join lateral (select from queen.worker_queues q
                            where q.worker = w.key and p_queue in ('', q.queue) and queen.scope_has_v1(q.queue)
                            limit 1) as visible
        where w.tenant = queen.scope_tenant_v1() and w.state <> 'stopped'
    )
    select json_build_object('workers', coalesce(json_agg(json_build_object(
               'id', w.id, 'kind', w.kind, 'host', w.host, 'pid', w.pid,
               'state', case when w.lost_at is null then w.state else 'lost' end,
               'queues', n.queues, 'consumerGroups', n.groups, 'concurrency', w.concurrency, 'running', w.running,
               'startedAt', queen.time_text_v1(w.started_at)::json, 'lastSeenAt', queen.time_text_v1(w.seen_at)::json,
               'lastSeenSeconds', queen.seconds_since_v1(w.seen_at)) order by w.place), '[]'),
           'total', (select count(*) from mine))::text
    from (select m.*, row_number() over (order by m.lost_at desc nulls first, m.host, m.pid, m.key) as place
          from mine m order by place limit p_limit offset p_offset) as w
    cross join lateral (
        select json_agg(queen.name_plain_v1(q.queue) order by q.place) as queues,
               json_agg(nullif(q.consumer_group, '__QUEUE_MODE__') order by q.place) as groups
        from queen.worker_queues q where q.worker = w.key and queen.scope_has_v1(q.queue)) as n;
$$;
