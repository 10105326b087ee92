-- groups_list_v2: the consumer groups, one entry per (group, queue) that has cursors.
--
-- Parameters: p_queue, p_group  '' = all
--             p_search  in the name of the group or the queue; see listing_finds_v1
--             p_sort    'pending' = largest lag first; otherwise by group and queue
--             p_limit, p_offset
--             p_count   returns {groups, total} instead of the bare array
-- Returns:    the answer of GET /api/v1/consumer-groups, as text
-- Algorithm:  watermarks choose the page; only the page's cursors cost a probe of the segments
-- Tables:     queues, log_partitions, log_consumers, log_segments, consumer_groups_metadata (read)
-- Locks:      none
create or replace function queen.groups_list_v2(p_queue text, p_group text, p_search text, p_sort text,
                                                p_limit int, p_offset int, p_count boolean)
returns text
language plpgsql stable
set plan_cache_mode = force_custom_plan
as $$
declare
    v_queues constant uuid[] := array(
        select q.id from queen.queues q where (p_queue = '' or q.name = p_queue) and queen.scope_has_v1(q.name));
    v_groups json;
    v_total bigint;
begin
    with matching as materialized (
        select s.*, queen.name_plain_v1(q.name) as queue, case when p_sort = 'pending' then s.lag end as weight
        from (select c.consumer_group, p.queue_id, count(*) as cursors, count(*) filter (where l.lag > 0) as lagging,
                     sum(l.lag) as lag, max(c.total_consumed) as consumed
              from queen.log_partitions p
              join queen.log_consumers c on c.partition_id = p.id
              cross join lateral (select greatest(p.last_offset - greatest(c.committed, p.log_start - 1), 0) as lag) as l
              where p.queue_id = any (v_queues) and (p_group = '' or c.consumer_group = p_group)
              group by c.consumer_group, p.queue_id) as s
        join queen.queues q on q.id = s.queue_id
        where queen.listing_finds_v1(s.consumer_group, p_search)
           or queen.listing_finds_v1(queen.name_plain_v1(q.name), p_search)
    ), page as materialized (
        select * from matching f order by f.weight desc, f.consumer_group, f.queue limit p_limit offset p_offset
    )
    select coalesce(json_agg(json_build_object(
               'name', t.consumer_group, 'topics', json_build_array(t.queue), 'queueName', t.queue,
               'members', t.cursors, 'partitionCursors', t.cursors, 'partitionsWithLag', t.lagging,
               'totalLag', t.lag, 'maxTimeLag', a.age,
               'state', case when a.age > 300 then 'Lagging' when t.consumed > 0 then 'Stable' else 'Dead' end,
               'storage', 'segments', 'subscriptionMode', m.subscription_mode,
               'subscriptionTimestamp', queen.time_text_v1(m.subscription_timestamp)::json,
               'subscriptionCreatedAt', queen.time_text_v1(m.created_at)::json,
               'conflation', queen.group_conflates_v1(m)) order by t.weight desc, t.consumer_group, t.queue), '[]'),
           (select count(*) from matching)
    into v_groups, v_total
    from page t
    cross join lateral (
        select queen.seconds_since_v1(min(h.created_at)) as age
        from queen.log_partitions p
        cross join lateral (select x.committed from queen.log_consumers x
                            where x.partition_id = p.id and x.consumer_group = t.consumer_group
                              and x.committed < p.last_offset
                            limit 1) as c
        cross join lateral queen.log_head_v1(p.id, greatest(c.committed + 1, p.log_start)) as h
        where t.lag > 0 and p.queue_id = t.queue_id) as a
    left join queen.consumer_groups_metadata m on m.queue_id = t.queue_id and m.consumer_group = t.consumer_group;
    return case when p_count then json_build_object('groups', v_groups, 'total', v_total) else v_groups end::text;
end
$$;
