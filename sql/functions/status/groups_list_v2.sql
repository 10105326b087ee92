-- groups_list_v2: the consumer groups, one entry per (group, queue) that has cursors or is paused.
--
-- Parameters: p_queue, p_group  '' = all
--             p_search  in the name of the group or the queue; see listing_finds_v1
--             p_sort    'pending' = largest lag first; otherwise by group and queue
--             p_limit, p_offset
--             p_count   returns {groups, total} instead of the bare array
-- Returns:    the answer of GET /api/v1/consumer-groups, as text
-- Algorithm:  watermarks choose the page; only the page's cursors cost a probe of the segments
-- Tables:     queues, consumer_groups_metadata, those of groups_idle_v1, why_no_worker_v1,
--             cursor_lag_v1 and group_losses_json_v1 (read)
-- Locks:      none
create or replace function queen.groups_list_v2(
    p_queue text,
    p_group text,
    p_search text,
    p_sort text,
    p_limit int,
    p_offset int,
    p_count boolean
)
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
as $$
declare
    v_queues constant uuid[] := array(
        select q.id
        from queen.queues q
        where (p_queue = '' or q.name = p_queue) and queen.scope_has_v1(q.name)
    );
    v_groups json;
    v_total bigint;
begin
    with matching as materialized (
        select s.*,
               queen.name_plain_v1(q.name) as queue,
               case when p_sort = 'pending' then s.lag end as weight,
               jsonb_strip_nulls(
                   jsonb_build_object(
                       'paused', nullif(s.consumer_group = any (q.paused_groups), false),
                       'queuePaused', nullif(q.paused, false))) as pauses
        from (
            select c.consumer_group,
                   u.id as queue_id,
                   sum(c.cursors) as cursors,
                   sum(c.lagging) as lagging,
                   sum(c.lag) as lag,
                   bool_or(c.has_consumed) as has_consumed,
                   bool_or(c.rests and c.lag > 0) as lags_at_rest
            from unnest(v_queues) as u (id)
            cross join lateral (
                select i.consumer_group, i.cursors,
                       i.partitions_pending as lagging,
                       i.pending as lag,
                       i.has_consumed,
                       true as rests
                from queen.groups_idle_v1(u.id) as i
                where p_group in ('', i.consumer_group)
                union all
                select l.consumer_group, 1, least(l.lag, 1), l.lag, (l.cursor).total_consumed > 0,
                       false
                from queen.log_active_v1(u.id) as a,
                     queen.cursor_lag_v1(a.id, nullif(p_group, '')) as l
                union all
                select g.name, 0, 0, 0, false, false
                from queen.queues x, unnest(x.paused_groups) as g (name)
                where x.id = u.id and p_group in ('', g.name)
            ) as c
            group by c.consumer_group, u.id
        ) as s
        cross join lateral (select * from queen.queues x where x.id = s.queue_id limit 1) as q
        where (s.cursors > 0 or s.consumer_group = any (q.paused_groups))
          and (queen.listing_finds_v1(s.consumer_group, p_search)
               or queen.listing_finds_v1(queen.name_plain_v1(q.name), p_search))
    ), page as materialized (
        select *
        from matching f
        order by f.weight desc, f.consumer_group, f.queue
        limit p_limit
        offset p_offset
    )
    select coalesce(
               json_agg(
                   queen.json_extend_v1(
                       queen.json_extend_v1(
                           case
                               when t.pauses = '{}' then entry
                               else (entry::jsonb || t.pauses)::json
                           end,
                           (
                               select json_build_object('noWorker', true)
                               from queen.queues q, queen.why_no_worker_v1(q, t.consumer_group)
                               where p_count
                                 and q.id = t.queue_id
                                 and (t.lag > 0
                                      or exists (select from queen.missed_jobs_v2(t.queue_id)))
                           )),
                       queen.group_losses_json_v1(t.queue_id, t.consumer_group))
                   order by t.weight desc,
                   t.consumer_group, t.queue),
               '[]'),
           (select count(*) from matching)
    into v_groups, v_total
    from page t
    cross join lateral (
        select queen.seconds_since_v1(
            least(
                min(l.oldest),
                case when t.lags_at_rest then queen.queue_idle_oldest_v1(t.queue_id) end)) as age
        from queen.log_active_v1(t.queue_id) as x, queen.cursor_lag_v1(x.id, t.consumer_group) as l
        where t.lag > 0
    ) as a
    left join lateral queen.group_metadata_v1(t.queue_id, t.consumer_group) as m
        on m.sought_from is null -- else no pop has chosen the start
    cross join lateral json_build_object(
        'name', t.consumer_group,
        'topics', json_build_array(t.queue),
        'queueName', t.queue,
        'members', t.cursors,
        'partitionCursors', t.cursors,
        'partitionsWithLag', t.lagging,
        'totalLag', t.lag,
        'maxTimeLag', a.age,
        'state', case
            when a.age > 300 then 'Lagging'
            when t.has_consumed then 'Stable'
            else 'Dead'
        end,
        'storage', 'segments',
        'subscriptionMode', m.subscription_mode,
        'subscriptionTimestamp', queen.time_text_v1(m.subscription_timestamp)::json,
        'subscriptionCreatedAt', queen.time_text_v1(m.created_at)::json,
        'conflation', queen.group_conflates_v1(m)) as entry;
    return case
            when p_count then json_build_object('groups', v_groups, 'total', v_total)
            else v_groups
        end::text;
end
$$;
