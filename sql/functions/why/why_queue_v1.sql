-- why_queue_v1: why a queue's messages are not moving.
--
-- Parameters: p_queue
--             p_group, p_partition  select entries; '' = all. A job's partitionId selects that job.
--                                   The summary always covers the whole queue.
--             p_limit, p_offset     of the entries: failing ones first, then the oldest
--             p_metadata            a group's removal would delete its subscription too
--             p_by_cause            p_limit and p_offset apply to each cause, and the summary lists
--                                   the causes. A cause is a name in why_advice_v1.
--             p_cause               with p_by_cause, selects the entries of one cause; '' = all
--             p_has_key             the host that answers has an encryption key
-- Returns:    no row if the queue does not exist. Otherwise the summary, then a row for each cursor
--             with unread messages, and for each open job or retry.
--             entry: a JSON object. The other columns locate a cursor's head message, which is
--             frame head - base_offset of blob. That is NULL once the rows before it hold 32 MiB.
--             is_failing: the row only locates a later message of the previous entry, the one that
--             fails.
-- Algorithm:  a group holds back the messages that every other group has consumed: in each
--             partition, its distance to the second slowest cursor.
--             The database knows nothing of polls, but a running consumer takes what is ready. So a
--             group is idle only if it has left a ready message alone for an hour, and has done
--             nothing else in that time, here or on a queue that comes first.
--             The hour starts again when maintenance, a pause or the window of a rate ends.
--             A reading queue's group has no consumer that could be idle, slow or crashing, and its
--             lag does not fill the queue. Nor does that of an absent group.
-- Tables:     those of why_cursors_v2, why_rows_v1, why_rows_by_cause_v1, why_holds_back_v1,
--             why_summary_v1, why_removals_v1, why_outranked_v1, why_spared_v1, groups_idle_v1,
--             why_at_work_v1, why_job_acked_at_v1 and queue_load_v1;
--             consumer_groups_metadata, log_catalog, system_state (read)
-- Locks:      none
create or replace function queen.why_queue_v1(
    p_queue text,
    p_group text,
    p_partition text,
    p_limit int,
    p_offset int,
    p_metadata boolean,
    p_by_cause boolean,
    p_cause text,
    p_has_key boolean default true
)
returns table (
    entry text, head bigint, created_at timestamptz, base_offset bigint, blob bytea,
    is_failing boolean
)
language plpgsql stable
set work_mem = '32MB' set enable_seqscan = off set enable_bitmapscan = off
set plan_cache_mode = force_custom_plan
as $$
#variable_conflict use_column
declare
    c_blob_bytes constant bigint := 32 << 20;
    v_now constant timestamptz := clock_timestamp();
    c_quiet_since constant timestamptz := v_now - interval '1 hour';
    c_job constant uuid := queen.job_id_read_v1(p_partition);
    v_queue queen.queues;
    v_serving queen.queues[]; -- of served_groups_v1
    v_serving_ids uuid[];
    v_completed_before timestamptz; -- older messages go once they are consumed; NULL = none
    v_delivering_since timestamptz;
    v_maintenance record;
    v_load record;
    v_absent text[];
    v_has_peers boolean; -- several groups have a position in every partition
begin
    -- 1. Read the queue, its load and the maintenance switches.
    select * into v_queue from queen.queues where queues.name = p_queue;
    if not found then
        return;
    end if;
    select array_agg(served.serving), array_agg(served.serving_id)
    into v_serving, v_serving_ids
    from queen.served_groups_v1(v_queue) as served;
    if v_queue.retention_enabled and v_queue.completed_retention_seconds > 0 then
        v_completed_before := v_now - make_interval(secs => v_queue.completed_retention_seconds);
    end if;
    select * into v_maintenance from queen.maintenance_get_v1();
    select * into v_load from queen.queue_load_v1(array[v_queue.id]);
    v_absent := array(select consumer_group from queen.absent_groups_v1(v_queue.id));
    select count(*) > 1
    into v_has_peers
    from queen.log_groups
    where log_groups.queue_id = v_queue.id
      and log_groups.cursors_from is not null
      and log_groups.consumer_group <> all (v_absent);
    v_delivering_since := case
        when v_maintenance.pop then v_now
        else (
            select system_state.updated_at
            from queen.system_state
            where system_state.key = 'pop_maintenance_mode'
        )
    end;

    return query
    -- 2. Read the cursors of the active partitions. The slowest that is present holds back its
    --    distance to the next, or to the end if the others rest. Step 4c is exact for rows of
    --    log_jobs, but compares only the cursors of one stored partition.
    with cursors as materialized (
        select consumer.*, serving.id as serving_id, presence.is_absent,
               case
                   when row_number() over slowest_first = 1
                       and (count(consumer.jobs_floor) over peers = 0 or cardinality(v_serving) > 1)
                       and not presence.is_absent
                       then consumer.pending - coalesce(
                           lead(consumer.pending) over slowest_first,
                           case when v_has_peers then 0 end)
               end as holds_back
        from unnest(v_serving_ids) with ordinality as serving (id, place)
        cross join lateral queen.why_cursors_v2(serving.id, v_now) as consumer
        cross join lateral queen.shown_position_v1(
            v_serving[serving.place], consumer.partition_id) as shown
        cross join lateral (
            select consumer.consumer_group = any (v_absent)
            and not exists (
                select
                from queen.log_partition_v1(consumer.partition_id) as stored,
                     queen.present_cursors_v1(row(stored.*)) as present
                where present.group_id = consumer.group_id
                offset 0
            ) as is_absent
            offset 0
        ) as presence
        where not queen.group_is_filter_place_v1(consumer.consumer_group)
        window peers as (partition by shown.partition_id, presence.is_absent),
               slowest_first as (peers order by consumer.pending desc)
    ),
    -- 2a. Judge their leases. The planner expects few cursors, so step 9 uses hashed sets of these
    --     rows instead of a join.
    at_work as materialized (
        select work.*
        from unnest(v_serving_ids) with ordinality as serving (id, place)
        cross join lateral queen.why_at_work_v1(
            v_serving[serving.place],
            array(
                select (partition_id, partition, consumer_group,
                        case when leased_until is not null then lease_id end,
                        unread, head_at, active_at, attempts, reason, room)::queen.why_cursor
                from cursors
                where cursors.serving_id = serving.id
            ),
            v_now) as work
    ),
    -- 3. Read the limits and findings of the whole queue.
    summary as materialized (
        select *
        from queen.why_summary_v1(
            v_queue, exists (select from cursors where cursors.retrying > 0), p_has_key)
    ),
    -- 4. Collect the figures of the groups.
    counted as (
        -- 4a. Each cursor of an active partition.
        select cursors.consumer_group,
               1 as cursors,
               cursors.pending,
               least(cursors.pending, 1) as partitions_pending,
               cursors.leases, cursors.oldest,
               greatest(cursors.active_at, cursors.renewed_at) as active_at, cursors.holds_back,
               cursors.lease_expires_at, cursors.ready_at, cursors.retrying, cursors.next_at,
               case
                   when v_queue.retention_keep_last > 0 and cursors.oldest < v_completed_before
                       then queen.why_spared_v1(
                           cursors.partition_id, cursors.group_id,
                           case when cursors.unread > 0 then cursors.head end,
                           v_queue.retention_keep_last)
               end as is_spared
        from cursors
        union all
        -- 4b. The resting partitions, in one row for each group.
        select resting.consumer_group, resting.cursors, resting.pending, resting.partitions_pending,
               null as leases,
               case when resting.pending > 0 then queen.queue_idle_oldest_v1(serving.id) end,
               resting.active_at, null as holds_back, null as lease_expires_at, null as ready_at,
               null as retrying, null as next_at,
               v_queue.retention_keep_last > 0
               and not exists (
                   select
                   from queen.log_catalog
                   where log_catalog.queue_id = v_queue.id
                     and log_catalog.oldest_live_at < v_completed_before
               ) as is_spared
        from unnest(v_serving_ids) as serving (id), queen.groups_idle_v1(serving.id) as resting
        union all
        -- 4c. What a group holds back in the partitions that step 2 left out.
        select log_groups.consumer_group, 0 as cursors, 0 as pending, 0 as partitions_pending,
               null as leases, null as oldest, null as active_at, held.messages as holds_back,
               null as lease_expires_at, null as ready_at, null as retrying, null as next_at,
               null as is_spared
        from (
            select cursors.partition_id
            from cursors
            where not cursors.is_absent and cardinality(v_serving) = 1
            group by cursors.partition_id
            having count(*) > 1 and count(cursors.jobs_floor) > 0
        ) as with_rows
        cross join lateral queen.why_holds_back_v1(with_rows.partition_id) as held
        join queen.log_groups on log_groups.id = held.group_id
        union all
        -- 4d. A paused group is shown even if it has no cursor. So is a filtered one.
        select shown.name, 1 as cursors, 0 as pending, 0 as partitions_pending,
               null as leases, null as oldest, null as active_at, null as holds_back,
               null as lease_expires_at, null as ready_at, null as retrying, null as next_at,
               null as is_spared
        from unnest(v_queue.paused_groups || v_queue.filtered_groups) as shown (name)
    ),
    -- 5. Add them up for each group, and decide whether it is idle.
    by_group as materialized (
        select counted.consumer_group,
               sum(counted.pending) as pending,
               sum(counted.partitions_pending) as partitions_pending,
               coalesce(sum(counted.leases), 0) as leases,
               min(counted.oldest) as oldest,
               min(counted.oldest) filter (where counted.is_spared is not true) as oldest_unspared,
               max(counted.active_at) as active_at,
               coalesce(sum(counted.holds_back), 0) as holds_back,
               sum(counted.retrying) as retrying,
               min(counted.next_at) as next_at,
               counted.consumer_group <> all (v_absent)
               or counted.consumer_group in (
                   select cursors.consumer_group
                   from cursors
                   where cursors.pending > 0 and not cursors.is_absent
               ) as is_counted,
               min(counted.ready_at) is not null
               and not queen.group_is_reader_v1(counted.consumer_group)
               and c_quiet_since > greatest(
                   min(counted.ready_at), max(counted.active_at), max(counted.lease_expires_at),
                   v_delivering_since, v_queue.reopened_at,
                   max(counted.active_at) + queen.rate_window_v1(v_queue, counted.consumer_group),
                   (
                       select max(metadata.created_at)
                       from unnest(v_serving_ids) as serving (id),
                            queen.group_metadata_v1(serving.id, counted.consumer_group) as metadata
                   ))
               and not queen.why_outranked_v1(
                   v_queue, counted.consumer_group, c_quiet_since) as idle
        from counted
        where not queen.group_is_filter_place_v1(counted.consumer_group)
          and queen.group_is_visible_v1(counted.consumer_group)
        group by counted.consumer_group
        having sum(counted.cursors) > 0
    ),
    -- 6. Keep the cursors with pending messages that p_group and p_partition select.
    chosen as not materialized (
        select cursors.*,
               case
                   when p_partition <> cursors.partition then queen.job_offset_v1(c_job)
               end as only_offset
        from cursors
        where cursors.pending > 0
          and p_group in ('', cursors.consumer_group)
          and queen.group_is_visible_v1(cursors.consumer_group)
          and (p_partition in ('', cursors.partition)
               or cursors.partition_id = queen.job_partition_v1(c_job))
    ),
    -- 7. List their entries.
    behind as (
        select chosen.partition_id, chosen.partition, chosen.consumer_group, item.*,
               chosen.is_absent, expiring.slow, expiring.crashing
        from chosen
        cross join lateral (
            -- 7a. One for the cursor's unread messages.
            select false as is_row,
                   chosen.head,
                   chosen.unread as pending,
                   chosen.head_at as oldest,
                   chosen.attempts > (chosen.open = 0)::int
                   or chosen.retries_used > 0
                   or chosen.state = 'lease_expired'
                   or chosen.expiries > 0 as failing,
                   chosen.attempts, chosen.retries_used, chosen.state as own_state, chosen.expiries,
                   chosen.isolating, chosen.expiries_since_late_ack, chosen.conflated,
                   chosen.behind_retry, chosen.lease_id, chosen.batch_end, chosen.batch_size,
                   chosen.last_error, chosen.reason, chosen.leased_until, chosen.paused_until,
                   chosen.delayed_until, chosen.limited_until,
                   chosen.lease_id as held_under,
                   null::bytea as blob,
                   false as is_renewed,
                   0::bigint as unlisted
            where chosen.unread > 0 and (chosen.head = chosen.only_offset) is not false
            union all
            -- 7b. One for each open job or retry that could reach the page.
            select true as is_row, job.head, 1 as pending, job.oldest, job.failing, job.attempts,
                   job.retries_used, job.state, job.expiries, false as isolating,
                   job.expiries_since_late_ack, false as conflated, false as behind_retry,
                   null as lease_id, job.batch_end, 1 as batch_size, job.last_error,
                   queen.why_row_reason_v1(
                       v_queue, chosen.consumer_group, job.reason, replay.paused_until,
                       chosen.room) as reason,
                   job.leased_until, coalesce(job.paused_until, replay.paused_until),
                   null as delayed_until, chosen.limited_until,
                   job.lease_id as held_under,
                   job.blob, job.is_renewed, wanted.unlisted
            from (
                select chosen.only_offset as "offset", 0 as unlisted
                where not p_by_cause or chosen.only_offset is not null or chosen.open <= p_limit
                union all
                select sample."offset", sample.unlisted
                from queen.why_rows_by_cause_v1(
                    chosen.group_id, chosen.partition_id, chosen.jobs_floor, v_now,
                    p_limit::bigint + p_offset) as sample
                where p_by_cause and chosen.only_offset is null and chosen.open > p_limit
            ) as wanted
            cross join lateral (
                select case
                    when chosen.next_at is not null
                        then (
                            queen.replay_first_v1(
                                chosen.partition_id, chosen.consumer_group, chosen.jobs_floor)
                        ).paused_until
                end as paused_until
                offset 0
            ) as replay
            -- A few rows of an ordered partition are not worth a call.
            cross join lateral (
                select chosen.open <= 16 and not queen.job_partition_is_v1(chosen.partition_id)
            ) as size (is_small)
            cross join lateral (
                select *
                from queen.why_rows_page_v1(
                    chosen.group_id, chosen.partition_id, chosen.jobs_floor, v_now, wanted."offset",
                    wanted."offset", p_limit::bigint + p_offset)
                where size.is_small
                union all
                select *
                from queen.why_rows_v1(
                    chosen.group_id, chosen.partition_id, chosen.jobs_floor, v_now, wanted."offset",
                    p_limit::bigint + p_offset)
                where not size.is_small
            ) as job
            where chosen.open > 0
        ) as item
        cross join lateral queen.why_crash_loop_v1(
            case when not queen.group_is_reader_v1(chosen.consumer_group) then item.batch_end end,
            item.expiries, item.expiries_since_late_ack, item.isolating) as expiring
    ),
    -- 8. Count the partitions of each lease that has expired before.
    expiring_leases as materialized (
        select cursors.lease_id, count(*) as partitions
        from cursors
        where cursors.lease_id is not null
        group by cursors.lease_id
        having max(cursors.expiries) > 0
    ),
    -- 9. Give each entry a state and a cause. The cause is the state, or a variant of it.
    diagnosed as materialized (
        select behind.*, verdict.state, lease.other_partitions, lease.head_only,
               verdict.state || case
                   when verdict.state = 'waiting'
                       and behind.consumer_group in (
                           select by_group.consumer_group from by_group where by_group.idle
                       )
                       then '/idle'
                   when verdict.state = 'waiting' and behind.is_absent then '/absent'
                   when verdict.state = 'leased' and behind.batch_end < behind.head then '/deleted'
                   when verdict.state = 'leased' and behind.slow is not true
                       and (behind.is_renewed
                            or not behind.is_row
                            and (behind.partition_id, behind.consumer_group) in (
                                select partition_id, consumer_group
                                from at_work
                                where sign = 'renewed'
                            ))
                       then '/renewed'
                   when verdict.state in ('leased', 'waiting') and behind.slow is not true
                       and not behind.is_row
                       and (behind.partition_id, behind.consumer_group) in (
                           select partition_id, consumer_group
                           from at_work
                           where sign = 'working'
                       )
                       then '/working'
                   when behind.behind_retry and verdict.state = 'leased' then '/retry'
                   when behind.slow and verdict.state in ('leased', 'lease_expired') then '/slow'
                   when verdict.state = 'leased' and not behind.is_row
                       and (behind.partition_id, behind.consumer_group) in (
                           select partition_id, consumer_group from at_work where sign = 'first'
                       )
                       then '/first'
                   when verdict.state <> 'crash_loop' then ''
                   when behind.reason = 'crash_loop' then '/turn'
                   when behind.conflated then '/conflated'
                   when queen.delivery_limit_v1(v_queue, behind.consumer_group) is not null
                       then '/limited'
                   when lease.head_only then '/head'
                   else '/batch'
               end as cause
        from behind
        left join expiring_leases using (lease_id)
        cross join lateral (
            select coalesce(expiring_leases.partitions - 1, 0) as other_partitions,
                   coalesce(expiring_leases.partitions, 1) = 1
                   and behind.batch_end = behind.head as head_only
        ) as lease
        cross join lateral (
            select queen.why_state_v1(
                behind.consumer_group, v_maintenance.pop, behind.reason,
                queen.why_duplicate_step_v1(behind.batch_end, behind.expiries, behind.last_error),
                behind.crashing, behind.own_state) as state
            offset 0
        ) as verdict
    ),
    -- 10. Add up the entries of each cause. An unlisted row has one message.
    causes as (
        select coalesce(
                   json_agg(
                       json_build_object(
                           'cause', tally.cause,
                           'total', tally.total,
                           'pending', tally.pending,
                           'groups', tally.groups)
                       order by tally.cause),
                   '[]') as list
        from (
            select diagnosed.cause,
                   sum(1 + diagnosed.unlisted) as total,
                   sum(diagnosed.pending + diagnosed.unlisted) as pending,
                   array_agg(distinct diagnosed.consumer_group) as groups
            from diagnosed
            group by diagnosed.cause
        ) as tally
    ),
    -- 11. Choose one page of all entries, or one of each cause.
    page as (
        select shown.*,
               row_number()
                   over (
                       order by shown.failing desc, shown.is_row, shown.oldest, shown.partition,
                                shown.consumer_group, shown.head) as place,
               queen.job_cursor_is_v1(shown.partition_id, shown.consumer_group) as is_job
        from (
            select distinct case when p_by_cause then diagnosed.cause end as cause
            from diagnosed
            where p_cause in ('', diagnosed.cause)
        ) as section
        cross join lateral (
            select *
            from diagnosed
            where section.cause is null or diagnosed.cause = section.cause
            order by diagnosed.failing desc, diagnosed.is_row, diagnosed.oldest,
                     diagnosed.partition, diagnosed.consumer_group, diagnosed.head
            limit p_limit
            offset p_offset
        ) as shown
    ),
    entries (place, cause, entry, head, created_at, base_offset, blob, is_failing) as (
        -- 12. Render the summary.
        select 0 as place,
               null as cause,
               json_build_object(
                   'queue', queen.name_plain_v1(v_queue.name),
                   'pending', coalesce(v_load.pending, 0),
                   'deadLetters', coalesce(v_load.dead, 0),
                   'maintenance', json_build_object(
                       'push', v_maintenance.push,
                       'pop', v_maintenance.pop),
                   'paused', v_queue.paused is true,
                   'maxConcurrency', nullif(v_queue.max_concurrency, 0),
                   'rateLimit', v_queue.rate_limit,
                   'maxDeliveries', summary.max_deliveries,
                   'maxSize', summary.max_size,
                   'full', summary.is_full,
                   'schedules', summary.schedules,
                   'findings', to_json(
                       array(select json_array_elements(summary.findings))
                       || array(
                           select at_work.finding
                           from at_work
                           where at_work.finding is not null
                           order by at_work.consumer_group
                       )),
                   'heldBackBy', (
                       select by_group.consumer_group
                       from by_group
                       where by_group.pending > 0 and (by_group.is_counted or v_load.pending > 0)
                       order by not by_group.is_counted,
                                summary.is_full
                                    and queen.group_is_reader_v1(by_group.consumer_group),
                                by_group.pending desc, by_group.consumer_group
                       limit 1
                   ),
                   'groups', (
                       select coalesce(
                           json_agg(
                               queen.json_extend_v1(
                                   queen.json_extend_v1(
                                       json_build_object(
                                           'name', by_group.consumer_group,
                                           'queueMode', by_group.consumer_group = '__QUEUE_MODE__',
                                           'pending', by_group.pending,
                                           'partitionsPending', by_group.partitions_pending,
                                           'leases', by_group.leases,
                                           'oldestSeconds', queen.seconds_since_v1(by_group.oldest),
                                           'lastActiveAt',
                                               queen.time_text_v1(
                                                   greatest(
                                                       by_group.active_at,
                                                       queen.why_job_acked_at_v1(
                                                           served.serving_id,
                                                           by_group.consumer_group))
                                               )::json,
                                           'holdsBack', by_group.holds_back,
                                           'holdsRetention', (
                                               by_group.oldest_unspared < v_completed_before
                                           ) is true,
                                           'paused', (
                                               by_group.consumer_group = any (v_queue.paused_groups)
                                           ) is true,
                                           'idle', by_group.idle,
                                           'redeliveredIfRemoved', coalesce(removal.redelivered, 0),
                                           'skippedIfRemoved', coalesce(removal.skipped, 0),
                                           'removalExact', removal.exact is not false),
                                       case
                                           when by_group.retrying > 0
                                               then json_build_object(
                                                   'waitingRetries', by_group.retrying,
                                                   'nextRetryAt',
                                                       queen.time_text_v1(by_group.next_at)::json)
                                           when by_group.consumer_group = any (v_absent)
                                               then queen.group_absence_json_v1(
                                                   v_queue.id, by_group.consumer_group)
                                           else queen.group_reader_json_v1(
                                               v_queue.id, by_group.consumer_group)
                                       end),
                                   queen.json_join_v1(
                                       queen.group_losses_json_v1(
                                           served.serving_id, by_group.consumer_group),
                                       queen.json_join_v1(
                                           queen.group_own_json_v1(
                                               served.serving, by_group.consumer_group),
                                           served.marks)))
                               order by by_group.pending desc, by_group.consumer_group),
                           '[]')
                       from by_group
                       cross join queen.served_groups_v1(v_queue, by_group.consumer_group) as served
                       left join (
                           select serving.id as serving_id, effect.*
                           from unnest(v_serving_ids) as serving (id),
                                queen.why_removals_v1(serving.id, p_metadata) as effect
                       ) as removal
                           on removal.serving_id = served.serving_id
                           and removal.consumer_group = by_group.consumer_group
                   ),
                   'total', case
                       when exists (select from chosen where chosen.only_offset is not null)
                           then (select count(*) from diagnosed)
                       else (
                           select coalesce(sum(least(chosen.unread, 1) + chosen.open), 0)
                           from chosen
                       )
                   end),
               null as head, null as created_at, null as base_offset, null as blob,
               false as is_failing
        from summary
        union all
        -- 13. Render the entries of the page.
        select page.place,
               page.cause,
               queen.json_extend_v1(
                   queen.json_extend_v1(
                       json_build_object(
                           'partition', page.partition,
                           'consumerGroup', page.consumer_group,
                           'partitionId', case
                               when page.is_job then queen.job_id_v1(page.partition_id, page.head)
                               else shown.partition_id
                           end,
                           'state', page.state,
                           'explanation', advice.explanation,
                           'remedy',
                               queen.why_own_remedy_v1(v_queue, page.consumer_group, advice.remedy),
                           'pending', page.pending,
                           'oldestSeconds', queen.seconds_since_v1(page.oldest),
                           'holder', queen.lease_holder_v1(page.held_under),
                           'leasedUntil', queen.time_text_v1(page.leased_until)::json,
                           'pausedUntil', queen.time_text_v1(page.paused_until)::json,
                           'delayedUntil', queen.time_text_v1(page.delayed_until)::json,
                           'limitedUntil', queen.time_text_v1(page.limited_until)::json,
                           'attempts', page.attempts,
                           'retriesUsed', page.retries_used,
                           'retryLimit', (queen.options_in_force_v1(
                                              v_queue, page.consumer_group)).retry_limit,
                           'expiries', page.expiries,
                           'batchSize', page.batch_size,
                           'lastError', failure.error,
                           'suspects', case
                               when page.state = 'crash_loop'
                                   then queen.json_extend_v1(
                                       queen.why_suspects_v1(
                                           served.serving, page.partition_id,
                                           page.batch_end - page.batch_size + 1, page.batch_end),
                                       json_build_object(
                                           'otherPartitions', page.other_partitions,
                                           'headOnly', page.head_only))
                           end),
                       case when page.slow then json_build_object('slowConsumer', true) end),
                   case
                       when page.is_job or page.is_row
                           then json_build_object(
                               'kind', case when page.is_job then 'job' else 'retry' end)
                       else queen.group_reader_json_v1(v_queue.id, page.consumer_group)
                   end),
               shown."offset",
               case when message.is_failing then segment.created_at else page.oldest end,
               segment.base_offset + shown."offset" - message.at,
               case
                   when sum(length(segment.blob)) over (order by page.place, message.at)
                           - length(segment.blob) < c_blob_bytes
                       then segment.blob
               end,
               message.is_failing
        from page
        cross join lateral (
            select page.head, false
            union all
            select queen.cursor_failing_v1(row(consumer.*)), true
            from queen.log_cursor_v1(page.partition_id, page.consumer_group) as consumer
            where not page.is_row and queen.cursor_failing_v1(row(consumer.*)) > page.head
        ) as message (at, is_failing)
        cross join queen.served_groups_v1(v_queue, page.consumer_group) as served
        cross join queen.shown_position_v1(served.serving, page.partition_id, message.at) as shown
        cross join queen.shown_error_json_v1(
            served.serving, page.partition_id, page.last_error) as failure
        left join queen.why_advice_v1() as advice on advice.state = page.cause
        -- 13a. Find the segment of the message: the row's own, or else the one in the log.
        left join lateral (
            select page.head as base_offset, page.blob, page.oldest as created_at
            where page.blob is not null
            union all
            select stored.base_offset, stored.blob, stored.created_at
            from queen.log_segments_at_v1(array[page.partition_id], array[message.at]) as stored
            where page.blob is null
        ) as segment on true
    )
    -- 14. Add the causes to the summary, and its cause to each entry.
    select queen.json_extend_v1(
               entries.entry,
               case
                   when not p_by_cause then null
                   when entries.place > 0 then json_build_object('cause', entries.cause)
                   else json_build_object('causes', (select causes.list from causes))
               end)::text,
           entries.head, entries.created_at, entries.base_offset, entries.blob, entries.is_failing
    from entries
    order by entries.place, entries.is_failing;
end
$$;
