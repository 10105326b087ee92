-- queues_list_v2: the queues with their message counts.
--
-- Parameters: p_search  see listing_finds_v1
--             p_sort    'pending' = largest backlog first; otherwise by name
--             p_limit, p_offset
--             p_count   adds the total and the time, and each queue's dead letters, oldest pending
--                 message and activity
-- Returns:    the answer of GET /api/v1/resources/queues, as text. A queue shows its pause and
--             limits if it has any.
-- Algorithm:  only the queues of the page are counted, unless it is sorted by backlog
-- Tables:     queues, queue_usage, those of queue_load_v1, queue_leases_v1, why_no_worker_v1 and
--             parked_now_v1 (read)
-- Locks:      none
create or replace function queen.queues_list_v2(
    p_search text, p_sort text, p_limit int, p_offset int, p_count boolean
)
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
as $$
declare
    v_found constant uuid[] := array(
        select q.id
        from queen.queues q
        where queen.scope_has_v1(q.name)
          and queen.listing_finds_v1(queen.name_plain_v1(q.name), p_search)
        order by q.name
    );
    v_page constant uuid[] := array(
        select f.id
        from unnest(v_found) with ordinality as f (id, place)
        left join queen.queue_load_v1(case when p_sort = 'pending' then v_found end) as l
            on l.queue_id = f.id
        order by coalesce(l.pending, 0) desc, f.place
        limit p_limit
        offset p_offset
    );
begin
    return (
        select queen.json_extend_v1(
            json_build_object(
                'queues', coalesce(
                    json_agg(
                        queen.json_extend_v1(
                            queen.json_extend_v1(
                                json_build_object(
                                    'id', q.id,
                                    'name', queen.name_plain_v1(q.name),
                                    'namespace', q.namespace,
                                    'task', q.task,
                                    'createdAt', queen.time_text_v1(q.created_at)::json,
                                    'partitions', coalesce(l.partitions, 0),
                                    'retainedBytes', coalesce(u.bytes, 0),
                                    'segments', json_build_object(
                                        'segments', coalesce(u.segments, 0),
                                        'messages', coalesce(l.total, 0)),
                                    'messages', queen.json_extend_v1(
                                        json_build_object(
                                            'total', coalesce(l.total, 0),
                                            'pending', coalesce(l.pending, 0),
                                            'processing', coalesce(l.processing, 0)),
                                        case
                                            when p_count
                                                then json_build_object(
                                                    'deadLetter', coalesce(l.dead, 0))
                                        end)),
                                case
                                    when p_count
                                        then json_build_object(
                                            'oldestSeconds', queen.seconds_since_v1(o.oldest),
                                            'pushed', coalesce(l.pushed, 0),
                                            'consumed', coalesce(l.consumed, 0),
                                            'waitingPolls', coalesce(w.polls, 0),
                                            'leases', e.leases,
                                            'oldestLeaseSeconds', queen.seconds_since_v1(e.oldest))
                                end),
                            case
                                when q.paused
                                    or q.max_concurrency > 0
                                    or q.rate_limit is not null
                                    or o.no_worker
                                    then json_strip_nulls(
                                        json_build_object(
                                            'noWorker', nullif(o.no_worker, false),
                                            'paused', nullif(q.paused, false),
                                            'maxConcurrency', nullif(q.max_concurrency, 0),
                                            'rateLimit', q.rate_limit))
                            end)
                        order by g.place),
                    '[]')),
            case
                when p_count
                    then json_build_object(
                        'total', cardinality(v_found),
                        'timestamp', queen.time_text_v1(now())::json)
            end)::text
        from unnest(v_page) with ordinality as g (id, place)
        join queen.queues q on q.id = g.id
        left join queen.queue_usage u on u.queue_id = q.id
        left join queen.queue_load_v1(v_page) as l on l.queue_id = q.id
        left join queen.parked_now_v1() as w on w.queue_id = q.id
        cross join lateral (
            select count(*) as leases, min(x.acquired_at) as oldest
            from queen.queue_leases_v1(q.id) as x
            where p_count and l.processing > 0
        ) as e
        left join lateral (
            select least(
                       (
                           select min(x.oldest)
                           from queen.log_active_v1(q.id) as a, queen.partition_load_v2(a.id) as x
                       ),
                       (
                           select queen.queue_idle_oldest_v1(q.id)
                           from queen.queue_idle_v1(q.id) as i
                           where i.pending > 0
                       )) as oldest,
                   exists (select from queen.why_no_worker_v1(q)) as no_worker
            where p_count and (l.pending > 0 or exists (select from queen.missed_jobs_v2(q.id)))
            offset 0
        ) as o on true
    );
end
$$;
