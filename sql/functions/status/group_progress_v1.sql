-- group_progress_v1: one group in one queue: its figures, and a page of the queue's partitions.
--
-- Parameters: p_partition  the only name to list; '' = any
--             p_search  in the partition's name; see listing_finds_v1
--             p_sort    'lag' or 'time' = the largest lag in messages or in time first, then by
--                 name; 'name'
--             p_limit, p_offset
-- Returns:    the answer of GET /api/v1/consumer-groups/:group/queues/:queue, as text; NULL = no
--             such queue or group
-- Algorithm:  only active partitions can lag, once the group is seeded. The others come from the
--             index of names, which is read up to the end of the page.
-- Tables:     queues, log_groups, log_catalog, group_activity, those of group_is_shown_v1,
--             groups_idle_v1, cursor_lag_v1, group_polls_v1 and group_partitions_json_v1 (read)
-- Locks:      none
create or replace function queen.group_progress_v1(
    p_group text, p_queue text, p_partition text, p_search text, p_sort text, p_limit int,
    p_offset int
)
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
as $$
declare
    -- One more than the page tells whether another follows.
    c_wanted constant bigint := p_offset::bigint + p_limit + 1;
    c_names constant text[] := array[
        p_partition, case when p_partition = 'Default' then queen.job_partition_name_v1() end];
    v_queue queen.queues;
    v_serving queen.queues;
    v_served record;
    v_activity queen.group_activity;
    v_active record;
    v_resting record;
    v_page uuid[];
    v_answer json;
begin
    select * into v_queue from queen.queues where queues.name = p_queue;
    select * into v_served from queen.served_groups_v1(v_queue, p_group);
    v_serving := v_served.serving;
    if v_serving.id is null or not queen.group_is_shown_v1(v_serving, p_group) then
        return null;
    end if;
    select *
    into v_activity
    from queen.group_activity activity
    where activity.group_id = (select queen.log_group_id_v1(v_serving.id, p_group));

    -- 1. Add up the group's cursors in the active partitions, and rank those that lag.
    with cursors as materialized (
        select consumer.partition_id, consumer.partition, consumer.lag,
               queen.lag_since_v1(v_queue, consumer.oldest, consumer.unread, consumer.ready_at)
                   as since,
               (consumer.cursor).lease_acquired_at as leased_at,
               case
                   when not queen.job_partition_is_v1(active.id)
                       then queen.cursor_consumed_at_v1(consumer.cursor, statement_timestamp())
               end as consumed_at
        from queen.log_active_v1(v_serving.id) as active,
             queen.cursor_lag_v1(active.id, p_group) as consumer
    )
    select coalesce(sum(cursors.lag), 0) as lag,
           count(*) filter (where cursors.lag > 0) as lagging,
           min(cursors.since) as since,
           max(cursors.leased_at) as leased_at,
           max(cursors.consumed_at) as consumed_at,
           array(
               select shown.partition_id
               from cursors ranked, queen.shown_position_v1(v_serving, ranked.partition_id) as shown
               where p_sort <> 'name'
                 and ranked.lag > 0
                 and p_partition in ('', ranked.partition)
                 and queen.listing_finds_v1(ranked.partition, p_search)
               order by case when p_sort = 'time' then ranked.since end, ranked.lag desc,
                        ranked.partition, ranked.partition_id
               limit c_wanted
           ) as worst
    into v_active
    from cursors;

    -- 2. Resting partitions lag until the seeding has reached them.
    select coalesce(sum(resting.pending), 0) as lag,
           coalesce(sum(resting.partitions_pending), 0) as lagging
    into v_resting
    from queen.groups_idle_v1(v_serving.id) as resting
    where resting.consumer_group = p_group;

    -- 3. Fill the page with the other partitions, by name.
    v_page := array(
        select candidate.id
        from (
            select unnest(v_active.worst)
            union all
            (
                select catalog.id
                from queen.log_catalog catalog
                where catalog.queue_id = v_queue.id
                  and (p_partition = '' or catalog.name = any (c_names))
                  and catalog.id not in (select unnest(v_active.worst))
                  and queen.listing_finds_v1(queen.partition_label_v1(catalog.name), p_search)
                order by catalog.name
                limit c_wanted - cardinality(v_active.worst)
            )
        ) as candidate (id)
        offset p_offset
    );

    -- 4. Render it. The cursors know of a pop or an ack before its worker has reported it.
    v_answer := queen.json_extend_v1(
        json_build_object(
            'consumerGroup', p_group,
            'queueName', queen.name_plain_v1(v_queue.name),
            'timestamp', queen.time_text_v1(clock_timestamp())::json,
            'paused', (p_group = any (v_queue.paused_groups)) is true,
            'queuePaused', v_queue.paused is true,
            'options', queen.group_options_json_v1(v_queue, p_group),
            'totalLag', v_active.lag + v_resting.lag,
            'maxTimeLag',
                queen.seconds_since_v1(
                    least(
                        v_active.since,
                        case
                            when v_resting.lag > 0
                                then queen.lag_since_v1(
                                    v_queue, queen.queue_idle_oldest_v1(v_serving.id))
                        end)),
            'partitionsWithLag', v_active.lagging + v_resting.lagging,
            'lastPopAt',
                queen.time_text_v1(greatest(v_activity.popped_at, v_active.leased_at))::json,
            'lastAckAt',
                queen.time_text_v1(greatest(v_activity.acked_at, v_active.consumed_at))::json,
            'waitingPolls', queen.group_polls_v1(v_serving.id, p_group),
            'partitionCount', queen.queue_partition_count_v1(v_queue.id),
            'partitions',
                queen.group_partitions_json_v1(v_queue, v_serving, p_group, v_page[: p_limit]),
            'hasMore', cardinality(v_page) > p_limit),
        queen.group_losses_json_v1(v_serving.id, p_group));
    v_answer := queen.json_extend_v1(v_answer, queen.group_absence_json_v1(v_serving.id, p_group));
    v_answer := queen.json_extend_v1(v_answer, queen.group_own_json_v1(v_serving, p_group));
    v_answer := queen.json_extend_v1(v_answer, v_served.marks);
    return queen.json_extend_v1(v_answer, queen.group_reader_json_v1(v_queue.id, p_group))::text;
end
$$;
