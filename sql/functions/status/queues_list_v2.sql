-- queues_list_v2: the queues with their options and message counts.
--
-- Parameters: p_search  see listing_finds_v1
--             p_sort    'pending' = largest backlog first, 'bytes' = largest size first; otherwise
--                 by name
--             p_limit, p_offset
--             p_count   adds the total and the time, and each queue's dead letters, oldest pending
--                 message and activity
-- Returns:    the answer of GET /api/v1/resources/queues, as text. A queue shows its pause and
--             limits if it has any.
-- Algorithm:  only the queues of the page are counted, unless it is sorted by backlog
-- Tables:     queues, queue_usage, those of queue_load_v1, queue_leases_v1, why_no_worker_v1,
--             queue_retained_v1, queue_route_listed_v1 and parked_now_v1 (read)
-- Locks:      none
create or replace function queen.queues_list_v2(
    p_search text, p_sort text, p_limit int, p_offset int, p_count boolean
)
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
as $$
declare
    -- Queen MQ's command line reads these from the row and its route. Among the options, it would
    -- report them as changes.
    c_elsewhere constant text[] := '{namespace,task,from,where,partitionBy,start}';
    -- 1. Find the caller's queues that match the search.
    v_found constant uuid[] := array(
        select queues.id
        from queen.visible_queues_v1() as queues
        where queen.listing_finds_v1(queen.name_plain_v1(queues.name), p_search)
        order by queues.name
    );
    -- 2. Choose the page.
    v_page constant uuid[] := array(
        select matching.id
        from unnest(v_found) with ordinality as matching (id, place)
        left join queen.queue_load_v1(case when p_sort = 'pending' then v_found end) as load
            on load.queue_id = matching.id
        order by coalesce(load.pending, 0) desc,
                 case
                     when p_sort = 'bytes'
                         then (
                             select retained.bytes
                             from queen.queues, queen.queue_retained_v1(queues) as retained
                             where queues.id = matching.id
                         )
                 end desc,
                 matching.place
        limit p_limit
        offset p_offset
    );
begin
    -- 3. Count and render the queues of the page.
    return (
        select queen.json_extend_v1(
            json_build_object(
                'queues', coalesce(
                    json_agg(
                        queen.json_extend_v1(
                            queen.json_extend_v1(
                                json_build_object(
                                    'id', queues.id,
                                    'name', queen.name_plain_v1(queues.name),
                                    'namespace', queues.namespace,
                                    'task', queues.task,
                                    'createdAt', queen.time_text_v1(queues.created_at)::json,
                                    'options', queen.queue_options_json_v1(queues, c_elsewhere),
                                    'route', queen.queue_route_listed_v1(queues),
                                    'partitions', coalesce(load.partitions, 0),
                                    'retainedBytes', retained.bytes,
                                    'segments', json_build_object(
                                        'segments', coalesce(queue_usage.segments, 0),
                                        'messages', coalesce(load.total, 0)),
                                    'messages', queen.json_extend_v1(
                                        json_build_object(
                                            'total', coalesce(load.total, 0),
                                            'pending', coalesce(load.pending, 0),
                                            'processing', coalesce(load.processing, 0)),
                                        case
                                            when p_count
                                                then json_build_object(
                                                    'deadLetter', coalesce(load.dead, 0))
                                        end)),
                                case
                                    when p_count
                                        then json_build_object(
                                            'oldestSeconds', queen.seconds_since_v1(backlog.oldest),
                                            'pushed', coalesce(load.pushed, 0),
                                            'consumed', coalesce(load.consumed, 0),
                                            'waitingPolls', coalesce(parked.polls, 0),
                                            'leases', leased.leases,
                                            'oldestLeaseSeconds',
                                                queen.seconds_since_v1(leased.oldest))
                                end),
                            case
                                when queues.paused
                                    or queues.max_concurrency > 0
                                    or queues.rate_limit is not null
                                    or queen.queue_byte_limit_v1(queues) > 0
                                    or backlog.no_worker
                                    then json_strip_nulls(
                                        json_build_object(
                                            'noWorker', nullif(backlog.no_worker, false),
                                            'paused', nullif(queues.paused, false),
                                            'maxConcurrency', nullif(queues.max_concurrency, 0),
                                            'rateLimit', queues.rate_limit,
                                            'retentionBytes',
                                                nullif(queen.queue_byte_limit_v1(queues), 0)))
                            end)
                        order by page.place),
                    '[]')),
            case
                when p_count
                    then json_build_object(
                        'total', cardinality(v_found),
                        'timestamp', queen.time_text_v1(now())::json)
            end)::text
        from unnest(v_page) with ordinality as page (id, place)
        join queen.queues on queues.id = page.id
        left join queen.queue_usage on queue_usage.queue_id = queues.id
        cross join queen.queue_retained_v1(queues) as retained
        left join queen.queue_load_v1(v_page) as load on load.queue_id = queues.id
        left join queen.parked_now_v1() as parked on parked.queue_id = queues.id
        -- 3a. With p_count, read the leases of a queue that has messages in processing.
        cross join lateral (
            select count(*) as leases, min(lease.acquired_at) as oldest
            from queen.served_groups_v1(queues) as served,
                 queen.queue_leases_v1(served.serving_id) as lease
            where p_count
              and load.processing > 0
              and queen.group_is_served_v1(served.serving, lease.consumer_group)
        ) as leased
        -- 3b. With p_count, date the backlog and check whether a group has no worker.
        left join lateral (
            select least(
                       (
                           select min(partition_load.oldest)
                           from queen.served_groups_v1(queues) as served,
                                queen.log_active_v1(served.serving_id) as active,
                                queen.partition_load_v2(active.id) as partition_load
                       ),
                       (
                           select queen.queue_idle_oldest_v1(queues.id)
                           from queen.queue_idle_v1(queues.id) as resting
                           where resting.pending > 0
                       )) as oldest,
                   exists (select from queen.why_no_worker_v1(queues)) as no_worker
            where p_count
              and (load.pending > 0 or exists (select from queen.missed_jobs_v2(queues.id)))
            offset 0
        ) as backlog on true
    );
end
$$;
