-- metrics_backlog_v1: measures the backlog of queues and of consumer groups, for the scrapes of the
-- next minute.
--
-- Parameters: p_series  how many queues, and how many groups, are kept
--             p_probes  how many cursors may have their first pending segment looked up
-- Returns:    {total, omitted, series: [[queue id, group or null for the whole queue, pending, age
--             in seconds]]}. The age counts from lag_since_v1.
--             omitted counts the series that have a backlog and were not kept.
-- Algorithm:  Counts are exact. A queue's count is that of the slowest present group in each
--             partition, or of partition_load_v2 where a group has rows; without such a group,
--             everything retained is pending.
--             The cursors that lag most are probed. The others take the age of their newest
--             message, which is a lower bound.
--             Series are kept in turn by count and by age, so one old message is not crowded out.
-- Tables:     queues, log_segments, those of groups_idle_v1, log_cursors_v1 and job_figures_v1
--             (read)
-- Locks:      none
create or replace function queen.metrics_backlog_v1(p_series int, p_probes int)
returns jsonb
language sql stable
set work_mem = '32MB' set enable_seqscan = off set enable_bitmapscan = off
as $$
    -- 1. Count what is pending for each cursor of an active partition. A partition in which no
    --    group is present gets one row without a group.
    with cursors as (
        select partition.queue_id, partition.id, consumer.consumer_group, consumer.is_absent,
               partition.last_created_at, partition.last_offset,
               coalesce(jobs.head, unread.wanted) as wanted,
               greatest(partition.last_offset - unread.wanted + 1, 0)
                   + coalesce(jobs.pending, 0)
                   - coalesce(
                       queen.set_aside_count_v1(
                           (consumer.cursor).set_aside, consumer.group_id, partition.id,
                           unread.wanted, partition.last_offset),
                       0) as pending,
               jobs.oldest, jobs.ready_at,
               jobs.open + jobs.ahead > 0 or (consumer.cursor).set_aside is not null as has_rows
        from queen.queues
        cross join lateral queen.log_active_v1(queues.id) as active
        cross join lateral queen.log_partition_v1(active.id) as partition
        cross join lateral (
            select placed.*, verdict.is_absent
            from queen.log_cursors_v1(row(partition.*)) as placed,
                 queen.cursor_is_absent_v1(
                     row(partition.*), placed.consumer_group, placed.cursor) as verdict
            union all
            select null, null, null, null, false
            where not exists (select from queen.present_cursors_v1(row(partition.*)))
        ) as consumer
        cross join lateral (
            select greatest(consumer.committed + 1, partition.log_start) as wanted
        ) as unread
        left join lateral (
            select figures.*
            from (select unread.wanted offset 0) as known, -- as in cursor_lag_v1
                 queen.job_figures_v1(
                     partition.id, array[coalesce(consumer.group_id, 0)], array[known.wanted],
                     array[coalesce((consumer.cursor).jobs_floor, 'infinity')]) as figures
            where (consumer.cursor).jobs_floor is not null
               or (consumer.group_id is null and queen.job_partition_is_v1(partition.id))
            offset 0
        ) as jobs on true
    ),
    -- 2. Date each cursor's oldest pending message, and add the resting partitions.
    dated as materialized (
        select by_lag.queue_id, by_lag.id, by_lag.consumer_group, by_lag.pending, by_lag.has_rows,
               by_lag.is_absent,
               queen.lag_since_v1(queues, pushed.oldest, by_lag.pending, by_lag.ready_at) as oldest
        from (
            select cursors.*, row_number() over (order by cursors.pending desc) as place
            from cursors
        ) as by_lag
        join queen.queues on queues.id = by_lag.queue_id
        cross join lateral (
            select least(
                by_lag.oldest,
                case
                    when by_lag.wanted > by_lag.last_offset then null
                    when by_lag.place > p_probes then nullif(by_lag.last_created_at, '-infinity')
                    else (
                        select head.created_at
                        from queen.log_head_v1(by_lag.id, by_lag.wanted) as head
                    )
                end) as oldest
            offset 0
        ) as pushed
        union all -- the resting partitions of a queue count as one
        select queues.id, null as id, resting.consumer_group, resting.pending, false as has_rows,
               resting.consumer_group is not null
               and queen.group_is_absent_v1(queues.id, resting.consumer_group) as is_absent,
               case
                   when resting.pending > 0
                       then queen.lag_since_v1(queues, queen.queue_idle_oldest_v1(queues.id))
               end
        from queen.queues
        cross join lateral (
            select null as consumer_group, of_queue.partitions, of_queue.pending
            from queen.queue_idle_v1(queues.id) as of_queue
            union all
            select of_group.consumer_group, of_group.cursors, of_group.pending
            from queen.groups_idle_v1(queues.id) as of_group
        ) as resting
        where resting.partitions > 0
    ),
    -- 3. Add up one series for each group, and one for each queue with its filtered groups.
    series (queue_id, consumer_group, pending, oldest) as (
        select coalesce(hidden.id, dated.queue_id), queen.filter_group_v1(dated.consumer_group),
               sum(dated.pending), min(dated.oldest)
        from dated
        left join queen.queues hidden -- what a filtered group has yet to judge counts as its own
            on hidden.filter_of = dated.queue_id
            and queen.filter_place_v1(hidden.filter_group) = dated.consumer_group
        where dated.consumer_group is not null
        group by 1, 2
        union all
        select coalesce(hidden.filter_of, by_partition.queue_id), null as consumer_group,
               coalesce(sum(by_partition.pending) filter (where hidden.id is null), 0),
               min(by_partition.oldest)
        from (
            select dated.queue_id,
                   min(dated.oldest) as oldest,
                   case
                       when bool_or(dated.has_rows) and count(*) > 1
                           then (select load.pending from queen.partition_load_v2(dated.id) as load)
                       else max(dated.pending)
                   end as pending
            from dated
            where not dated.is_absent
            group by dated.queue_id, dated.id
            union all
            select source.id, null as oldest, filtered.pending
            from (select distinct filter_of from queen.queues where filter_of is not null)
                     as source (id),
                 queen.queue_filter_load_v1(source.id) as filtered
        ) as by_partition
        left join queen.queues hidden
            on hidden.id = by_partition.queue_id and hidden.filter_of is not null
        group by 1
    ),
    -- 4. Rank queues and groups separately. A series gets the better of its ranks by count and age.
    ranked as (
        select series.*,
               least(
                   row_number()
                       over (
                           kind
                           order by series.pending desc, series.queue_id, series.consumer_group),
                   row_number()
                       over (kind order by series.oldest, series.queue_id, series.consumer_group)
               ) as rank
        from series
        window kind as (partition by series.consumer_group is null)
    ),
    -- 5. Keep the first p_series of each kind.
    chosen as (
        select ranked.*,
               row_number()
                   over (
                       partition by ranked.consumer_group is null
                       order by ranked.rank, ranked.oldest)
                   <= p_series as kept
        from ranked
    )
    select jsonb_build_object(
        'total', coalesce(sum(chosen.pending) filter (where chosen.consumer_group is null), 0),
        'omitted', count(*) filter (where chosen.pending > 0 and not chosen.kept),
        'series', coalesce(
            jsonb_agg(
                jsonb_build_array(
                    chosen.queue_id, chosen.consumer_group, chosen.pending,
                    queen.seconds_since_v1(chosen.oldest)))
                filter (where chosen.kept),
            '[]'))
    from chosen;
$$;
