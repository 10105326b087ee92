-- groups_list_v2: the consumer groups, one entry per (group, queue) that has cursors or options,
-- or is paused.
--
-- Parameters: p_queue, p_group  '' = all
--             p_search  in the name of the group or the queue; see listing_finds_v1
--             p_sort    'pending' = largest lag first; otherwise by group and queue
--             p_limit, p_offset
--             p_count   returns {groups, total} instead of the bare array
-- Returns:    the answer of GET /api/v1/consumer-groups, as text
-- Algorithm:  watermarks choose the page; only the page's cursors cost a probe of the segments
-- Tables:     queues, consumer_groups_metadata, those of groups_idle_v1,
--             why_no_worker_v1, cursor_lag_v1, group_reader_json_v1 and group_losses_json_v1 (read)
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
    v_groups json;
    v_total bigint;
begin
    -- 1. Add up each group's cursors in each queue, and keep the groups that the search finds.
    with chosen as materialized (
        select served.serving_id as id, shown.id as shown_id, served.consumer_group
        from queen.visible_queues_v1() as shown, queen.served_groups_v1(shown) as served
        where p_queue = '' or shown.name = p_queue
    ),
    matching as materialized (
        select totals.*,
               queen.name_plain_v1(queue.name) as queue,
               case when p_sort = 'pending' then totals.lag end as weight,
               jsonb_strip_nulls(
                   jsonb_build_object(
                       'paused', nullif(totals.consumer_group = any (queue.paused_groups), false),
                       'queuePaused', nullif(queue.paused, false))) as pauses
        from (
            select part.consumer_group,
                   chosen.id as queue_id,
                   chosen.shown_id,
                   sum(part.cursors) as cursors,
                   sum(part.lagging) as lagging,
                   sum(part.lag) as lag,
                   bool_or(part.has_consumed) as has_consumed,
                   bool_or(part.rests and part.lag > 0) as lags_at_rest
            from chosen
            cross join lateral (
                -- 1a. The resting partitions, in one row for each group.
                select resting.consumer_group, resting.cursors,
                       resting.partitions_pending as lagging,
                       resting.pending as lag,
                       resting.has_consumed,
                       true as rests
                from queen.groups_idle_v1(chosen.id) as resting
                where p_group in ('', resting.consumer_group)
                union all
                -- 1b. Each cursor of an active partition.
                select consumer.consumer_group, 1 as cursors, least(consumer.lag, 1) as lagging,
                       consumer.lag, (consumer.cursor).total_consumed > 0 as has_consumed,
                       false as rests
                from queen.log_active_v1(chosen.id) as active,
                     queen.cursor_lag_v1(active.id, nullif(p_group, '')) as consumer
                union all
                -- 1c. The paused groups, which may have no cursor.
                select paused_group.name, 0 as cursors, 0 as lagging, 0 as lag,
                       false as has_consumed, false as rests
                from queen.queues, unnest(queues.paused_groups) as paused_group (name)
                where queues.id = chosen.id and p_group in ('', paused_group.name)
                union all
                -- 1d. The groups with options, which may have none either. Job workers join a group
                -- from the bare list of one queue, and an unused one would run every job again.
                select own.name, 0 as cursors, 0 as lagging, 0 as lag,
                       false as has_consumed, false as rests
                from queen.queues, jsonb_object_keys(queues.group_overrides) as own (name)
                where queues.id = chosen.id
                  and p_group in ('', own.name)
                  and (p_count or p_queue = '' or p_group <> '')
                union all
                -- 1e. A filtered group also has a position in the partitions without a match.
                select chosen.consumer_group,
                       queen.queue_partition_count_v1(chosen.shown_id)
                           - queen.queue_partition_count_v1(chosen.id) as cursors,
                       0 as lagging, 0 as lag, false as has_consumed, false as rests
                where chosen.consumer_group is not null and p_group in ('', chosen.consumer_group)
            ) as part
            group by part.consumer_group, chosen.id, chosen.shown_id
        ) as totals
        cross join lateral (
            select queues as serving, *
            from queen.queues
            where queues.id = totals.queue_id
            limit 1
        ) as queue
        where (totals.cursors > 0
               or totals.consumer_group = any (queue.paused_groups)
               or queue.group_overrides ? totals.consumer_group
               or totals.queue_id <> totals.shown_id)
          and queen.group_is_served_v1(queue.serving, totals.consumer_group)
          and (queen.listing_finds_v1(totals.consumer_group, p_search)
               or queen.listing_finds_v1(queen.name_plain_v1(queue.name), p_search))
    ),
    -- 2. Choose the page.
    page as materialized (
        select *
        from matching
        order by matching.weight desc, matching.consumer_group, matching.queue
        limit p_limit
        offset p_offset
    )
    -- 3. Render its groups, each with its subscription and its lag in time.
    select coalesce(
               json_agg(
                   queen.json_extend_v1(
                       queen.json_extend_v1(
                           queen.json_extend_v1(
                               queen.json_extend_v1(
                                   queen.json_extend_v1(
                                       case
                                           when page.pauses = '{}' then entry
                                           else (entry::jsonb || page.pauses)::json
                                       end,
                                       queen.group_own_json_v1(
                                           served.serving, page.consumer_group)),
                                   queen.group_absence_json_v1(page.queue_id, page.consumer_group)),
                               coalesce(
                                   served.marks,
                                   queen.group_reader_json_v1(page.queue_id, page.consumer_group))),
                           (
                               select json_build_object('noWorker', true)
                               from queen.queues,
                                    queen.why_no_worker_v1(queues, page.consumer_group)
                               where p_count
                                 and queues.id = page.queue_id
                                 and (page.lag > 0
                                      or exists (select from queen.missed_jobs_v2(page.queue_id)))
                           )),
                       queen.group_losses_json_v1(page.queue_id, page.consumer_group))
                   order by page.weight desc, page.consumer_group, page.queue),
               '[]'),
           (select count(*) from matching)
    into v_groups, v_total
    from page
    cross join lateral (
        select queues as queue from queen.queues where queues.id = page.shown_id limit 1
    ) as owner
    cross join lateral queen.served_groups_v1(owner.queue, page.consumer_group) as served
    cross join lateral (
        select queen.seconds_since_v1(
            least(
                min(
                    queen.lag_since_v1(
                        owner.queue, consumer.oldest, consumer.unread, consumer.ready_at)),
                case
                    when page.lags_at_rest
                        then queen.lag_since_v1(
                            owner.queue, queen.queue_idle_oldest_v1(page.queue_id))
                end)
        ) as age
        from queen.log_active_v1(page.queue_id) as active,
             queen.cursor_lag_v1(active.id, page.consumer_group) as consumer
        where page.lag > 0
    ) as backlog
    left join lateral queen.group_metadata_v1(page.queue_id, page.consumer_group) as metadata
        on metadata.sought_from is null -- else no pop has chosen the start
    cross join lateral json_build_object(
        'name', page.consumer_group,
        'topics', json_build_array(page.queue),
        'queueName', page.queue,
        'members', page.cursors,
        'partitionCursors', page.cursors,
        'partitionsWithLag', page.lagging,
        'totalLag', page.lag,
        'maxTimeLag', backlog.age,
        'state', case
            when backlog.age > 300 then 'Lagging'
            when page.has_consumed then 'Stable'
            else 'Dead'
        end,
        'storage', 'segments',
        'subscriptionMode', metadata.subscription_mode,
        'subscriptionTimestamp', queen.time_text_v1(metadata.subscription_timestamp)::json,
        'subscriptionCreatedAt', queen.time_text_v1(metadata.created_at)::json,
        'conflation', queen.group_conflates_v1(metadata)) as entry;
    return case
        when p_count then json_build_object('groups', v_groups, 'total', v_total)
        else v_groups
    end::text;
end
$$;
