-- attention_v1: what is wrong in the caller's queues, most urgent first.
--
-- Parameters: p_limit, p_offset
--             p_by_cause  the states take turns, so that a page has some findings of each
-- Returns:    the answer of GET /api/v1/resources/attention, as text
-- Algorithm:  a group gets one finding, the most urgent of its cursors, and one for its waiting
--             retries. A message is late once it has been ready for queue_patience_v1. Of timers
--             and schedules, only the caller's that are due first count; one that failed is due
--             again within a minute. Failing jobs are a finding of their own, because a group whose
--             jobs are all dead has nothing pending.
-- Tables:     queues, queue_sources, log_dlq, log_timers, schedules, those of why_cursors_v2,
--             job_outcomes_v1, queue_load_v1, maintenance_get_v1, queue_unread_v1, group_losses_v1,
--             why_no_worker_v1, host_defaults_differing_v1, flows_blocked_v1,
--             why_readers_stuck_v1 and schedules_blocked_v1 (read)
-- Locks:      none
create or replace function queen.attention_v1(
    p_limit int, p_offset int, p_by_cause boolean
)
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_due constant int := 10000;
    c_sampled_rows constant int := 100; -- of a group's failing jobs
    c_least_failed constant int := 5; -- as in the alert QueenJobsFailing
    c_urgency constant text[] :=
        '{pop_maintenance, push_maintenance, no_worker, crash_loop, duplicate_step, jobs_failing, '
        'flow_blocked, reader_stuck, full, timers_overdue, schedules_overdue, no_consumer, '
        'expired_unread, schedules_blocked, defaults_differ, slow_consumer, lagging, paused, '
        'group_paused, dead_letters, retries_waiting}';
begin
    return (
        -- 1. Take the queues that the caller may see, and those that serve their groups.
        with own_queues as materialized (
            select * from queen.visible_queues_v1()
        ),
        served as materialized (
            select queue.name, found.serving_id, found.place
            from own_queues as queue, queen.served_groups_v1(queue) as found
        ),
        -- 2. Judge each cursor with pending messages, unless its queue is paused.
        cursors as (
            select queue.name, consumer.consumer_group, consumer.oldest, consumer.retrying,
                   case
                       when consumer.room = 'group_paused' or expiring.crashing
                           then consumer.pending
                       else coalesce(
                           nullif(consumer.crashing_rows, 0), nullif(consumer.slow_rows, 0),
                           consumer.pending)
                   end as pending,
                   case
                       when consumer.consumer_group = any (queue.paused_groups) then 'group_paused'
                       when expiring.crashing
                           and queen.why_duplicate_step_v1(
                               consumer.batch_end, consumer.expiries, consumer.last_error)
                           then 'duplicate_step'
                       when consumer.crashing_rows > 0
                           and (
                               select bool_and(
                                   queen.why_duplicate_step_v1(
                                       job.batch_end, job.expiries, job.last_error))
                               from queen.why_rows_v1(
                                   consumer.group_id, consumer.partition_id, consumer.jobs_floor,
                                   c_now, p_offset => null, p_limit => c_sampled_rows) as job
                               where job.batch_end is not null and job.expiries > 1
                           )
                           then 'duplicate_step'
                       when expiring.crashing or consumer.crashing_rows > 0 then 'crash_loop'
                       when expiring.slow or consumer.slow_rows > 0 then 'slow_consumer'
                       when consumer.rows_ready_at < patience.late
                           or consumer.head_at < patience.late
                           and (
                               select hold.delayed_until is null
                               from queen.claim_hold_v1(
                                   p_cursor => null, p_now => patience.late, p_queue => queue,
                                   p_pending => consumer.unread,
                                   p_oldest => consumer.head_at) as hold
                           )
                           then 'lagging'
                   end as state
            from own_queues as queue
            cross join lateral (
                select c_now - queen.queue_patience_v1(queue) as late offset 0
            ) as patience
            cross join lateral queen.served_groups_v1(queue) as served
            cross join lateral (
                select *
                from queen.why_cursors_v2(served.serving_id, c_now)
                where queue.paused is not true
                  and exists (select from queen.log_listed_v1(served.serving_id, 0))
                offset 0
            ) as consumer
            cross join lateral queen.why_crash_loop_v1(
                case
                    when not queen.group_is_reader_v1(consumer.consumer_group)
                        then consumer.batch_end
                end,
                consumer.expiries, consumer.expiries_since_late_ack, consumer.isolating) as expiring
            where consumer.pending > 0 and queen.group_is_visible_v1(consumer.consumer_group)
        ),
        -- 3. Find the blocked flows. The queues are searched only if some flow job has failed.
        blocked as materialized (
            select queue.name, flows.*
            from own_queues as queue, queen.flows_blocked_v1(queue.name) as flows
            where exists (
                select
                from queen.flow_jobs
                where flow_jobs.state = 'failed' and flow_jobs.ended_at is not null
            )
        ),
        -- 3a. Find the readers that a fault holds up.
        stuck as materialized (
            select served.name, held.source, held.obstacle, held.lag, held.oldest,
                   coalesce(served.place, queen.reader_group_v1(served.name)) as consumer_group
            from served
            join queen.queues on queues.id = served.serving_id
            cross join queen.why_readers_stuck_v1(queues) as held
            where served.serving_id in (select link.reader_id from queen.queue_sources link)
        ),
        -- 4. Collect the findings.
        findings (state, queue, consumer_group, count, since) as materialized (
            -- 4a. Those of the whole broker.
            select switch.state, null as queue, null as consumer_group, null::numeric as count,
                   null::timestamptz as since
            from queen.maintenance_get_v1() as maintenance,
                 lateral (
                     values ('pop_maintenance', maintenance.pop),
                            ('push_maintenance', maintenance.push)
                 ) as switch (state, is_on)
            where switch.is_on
            union all
            select 'defaults_differ', null as queue, null as consumer_group, count(*), null as since
            from queen.host_defaults_differing_v1(p_own => null)
            having count(*) > 0
            union all
            -- 4b. Each group's most urgent cursor state, its waiting retries and its failing jobs.
            (
                select distinct on (cursors.name, shown.name)
                       cursors.state, cursors.name, shown.name,
                       sum(cursors.pending), min(cursors.oldest)
                from cursors, queen.filter_group_v1(cursors.consumer_group) as shown (name)
                where cursors.state is not null
                  and (cursors.name, cursors.consumer_group)
                      not in (select stuck.source, stuck.consumer_group from stuck)
                group by cursors.name, shown.name, cursors.state
                order by cursors.name, shown.name, array_position(c_urgency, cursors.state)
            )
            union all
            select 'reader_stuck', stuck.source, stuck.consumer_group, stuck.lag, stuck.oldest
            from stuck
            union all
            select 'retries_waiting', cursors.name, cursors.consumer_group, sum(cursors.retrying),
                   null as since
            from cursors
            where cursors.retrying > 0
            group by cursors.name, cursors.consumer_group
            union all
            select 'jobs_failing', queue.name, job_group.consumer_group, outcomes.failed,
                   null as since
            from own_queues as queue
            cross join lateral queen.log_catalog_named_v1(
                queue.id, queen.job_partition_name_v1()) as job_partition
            cross join lateral (
                select group_row as member, group_row.consumer_group
                from queen.job_groups_v1(job_partition.queue_id) as group_row
                offset 0
            ) as job_group
            cross join lateral queen.job_outcomes_v1(job_group.member, job_partition.id) as outcomes
            where outcomes.failed >= c_least_failed and outcomes.failed > outcomes.completed
            union all
            -- 4c. Queues that are paused with a backlog, or full.
            select verdict.state, queue.name, null as consumer_group, load.pending, null as since
            from queen.queue_load_v1(
                array(
                    select own_queues.id
                    from own_queues
                    where own_queues.paused or own_queues.max_size > 0
                )) as load
            join own_queues as queue on queue.id = load.queue_id
            cross join lateral (
                values ('paused', queue.paused and load.pending > 0),
                       ('full',
                        queue.max_size > 0
                        and load.pending >= queue.max_size
                        and ((queen.queue_listed_size_v2(queue.id)).pending < queue.max_size)
                            is not true)
            ) as verdict (state, applies)
            where verdict.applies
            union all
            -- 4d. Messages that nobody takes, or that an age limit has deleted unread.
            select 'no_worker', queue.name, unserved.consumer_group, unserved.ready, unserved.since
            from own_queues as queue, queen.why_no_worker_v1(queue) as unserved
            union all
            select 'no_consumer', queue.name, null as consumer_group, unread.pending, unread.oldest
            from own_queues as queue, queen.queue_unread_v1(queue) as unread
            where unread.is_late
            union all
            select 'expired_unread', served.name, loss.consumer_group, loss.messages, null as since
            from served, queen.group_losses_v1(served.serving_id) as loss
            where queen.loss_is_recent_v1(loss.lost_at)
              and queen.group_is_visible_v1(loss.consumer_group)
            union all
            -- 4e. Queues with a dead letter from the last hour. The count includes older ones.
            select 'dead_letters', queue.name, null as consumer_group,
                   (select dead.letters from queen.queue_dead_v1(queue.id) as dead),
                   null as since
            from own_queues as queue
            cross join lateral (
                select log_dlq.failed_at
                from queen.log_dlq
                where log_dlq.queue_id = any (array[queue.id])
                order by log_dlq.queue_id, log_dlq.failed_at desc
                limit 1
            ) as newest
            where newest.failed_at > c_now - interval '1 hour'
            union all
            -- 4f. Blocked flows and schedules.
            select 'flow_blocked', blocked.name, null as consumer_group, blocked.keys, blocked.since
            from blocked
            union all
            select 'schedules_blocked', skipping.queue, skipping.consumer_group, skipping.count,
                   skipping.since
            from queen.schedules_blocked_v1(p_queue => null, p_scoped => true) as skipping
            union all
            -- 4g. Overdue timers and schedules.
            select due.state, due.queue collate "default", null as consumer_group, count(*),
                   min(due.due_at)
            from (
                (
                    select 'timers_overdue' as state,
                           log_timers.queue,
                           greatest(log_timers.deliver_at, log_timers.updated_at) as due_at
                    from queen.log_timers
                    where log_timers.visible_at <= c_now + interval '1 minute'
                      and queen.scope_has_v1(log_timers.queue)
                    order by log_timers.visible_at
                    limit c_due
                )
                union all
                (
                    select 'schedules_overdue', schedules.queue, schedules.next_at
                    from queen.schedules
                    where schedules.visible_at <= c_now + interval '1 minute'
                      and queen.scope_has_v1(schedules.queue)
                    order by schedules.visible_at
                    limit c_due
                )
            ) as due
            where queen.schedule_is_overdue_v1(due.due_at)
            group by due.state, due.queue
        )
        -- 5. Render one page, ordered by urgency and then by count.
        select json_build_object(
            'findings', coalesce(
                json_agg(
                    queen.json_extend_v1(
                        json_build_object(
                            'state', page.state,
                            'queue', queen.name_plain_v1(page.queue),
                            'consumerGroup', queen.filter_group_v1(page.consumer_group),
                            'count', page.count,
                            'oldestSeconds', case
                                when page.since is not null then queen.seconds_since_v1(page.since)
                            end),
                        case page.state
                            when 'flow_blocked' then (
                                select json_build_object('flowKey', blocked.flow_key)
                                from blocked
                                where blocked.name = page.queue
                            )
                            when 'reader_stuck' then (
                                select json_build_object(
                                    'reader', queen.name_plain_v1(stuck.name),
                                    'obstacle', stuck.obstacle)
                                from stuck
                                where (stuck.source, stuck.consumer_group)
                                    = (page.queue, page.consumer_group)
                            )
                            else (
                                select queen.group_reader_json_v1(queues.id, page.consumer_group)
                                from queen.queues
                                where queen.group_is_reader_v1(page.consumer_group)
                                  and queues.name = page.queue
                            )
                        end)
                    order by page.place),
                '[]'),
            'total', (select count(*) from findings))::text
        from (
            select ranked.*,
                   row_number()
                       over (
                           order by case when p_by_cause then ranked.place_in_state end,
                                    array_position(c_urgency, ranked.state),
                                    ranked.place_in_state) as place
            from (
                select findings.*,
                       row_number()
                           over (
                               partition by findings.state
                               order by findings.count desc, findings.queue,
                                        findings.consumer_group) as place_in_state
                from findings
            ) as ranked
            order by place
            limit p_limit
            offset p_offset
        ) as page
    );
end
$$;
