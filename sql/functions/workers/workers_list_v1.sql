-- workers_list_v1: the answer of GET /api/v1/workers. A confined caller sees only the queues of its
-- claim.
--
-- Parameters: p_queue  '' = any
-- Returns:    a page, which ends with the worker that takes it to 2 MiB
-- Tables:     workers, worker_queues (read)
-- Locks:      none
create or replace function queen.workers_list_v1(p_queue text, p_limit int, p_offset int)
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_room int := 2 << 20;
    v_keys bytea[];
    v_key bytea;
    v_entry json;
    v_page json[] := '{}';
begin
    v_keys := array(
        select w.key
        from (
            select x.*
            from queen.workers x
            cross join lateral (
                select
                from queen.worker_queues q
                where q.worker = x.key and queen.scope_has_v1(q.queue)
                limit 1
            ) as visible
            where p_queue = ''
            union all
            select x.*
            from (
                select distinct q.worker
                from queen.worker_queues q
                where q.queue = p_queue and queen.scope_has_v1(p_queue)
            ) as named
            cross join lateral (
                select * from queen.workers k where k.key = named.worker limit 1
            ) as x
        ) as w
        where w.tenant = queen.scope_tenant_v1() and w.state <> 'stopped'
        order by case when queen.worker_is_lost_v1(w.seen_at) then w.seen_at end desc nulls first,
                 w.host, w.pid, w.key
    );
    for v_key in select unnest(v_keys) limit p_limit offset p_offset loop
        select json_build_object(
            'id', w.id,
            'kind', w.kind,
            'host', w.host,
            'pid', w.pid,
            'state', case when queen.worker_is_lost_v1(w.seen_at) then 'lost' else w.state end,
            'queues', n.queues,
            'consumerGroups', n.groups,
            'concurrency', w.concurrency,
            'running', w.running,
            'startedAt', queen.time_text_v1(w.started_at)::json,
            'lastSeenAt', queen.time_text_v1(w.seen_at)::json,
            'lastSeenSeconds', queen.seconds_since_v1(w.seen_at),
            'stuckQueues', coalesce(
                case
                    when w.state = 'working' and not queen.worker_is_lost_v1(w.seen_at) then n.stuck
                end,
                '[]'))
        into v_entry
        from queen.workers w,
             (
                 select json_agg(queen.name_plain_v1(q.queue) order by q.place) as queues,
                        json_agg(distinct queen.name_plain_v1(q.queue))
                            filter (where q.stuck) as stuck,
                        json_agg(
                            nullif(q.consumer_group, '__QUEUE_MODE__') order by q.place) as groups
                 from queen.worker_queues q
                 where q.worker = v_key and queen.scope_has_v1(q.queue)
             ) as n
        where w.key = v_key;
        v_page := v_page || v_entry;
        v_room := v_room - octet_length(v_entry::text);
        exit when v_room <= 0;
    end loop;
    return json_build_object('workers', v_page, 'total', cardinality(v_keys));
end
$$;
