-- attention_v1: what is wrong in the caller's queues, most urgent first.
--
-- Parameters: p_limit, p_offset
-- Returns:    the answer of GET /api/v1/resources/attention, as text
-- Algorithm:  a group gets one finding, the most urgent of its cursors, and one for its waiting
--             retries. A message is late once it has been ready for queue_patience_v1. Of timers
--             and schedules, only the caller's that are due first count; one that failed is due
--             again within a minute. Failing jobs are a finding of their own, because a group whose
--             jobs are all dead has nothing pending.
-- Tables:     queues, log_dlq, log_timers, schedules, those of why_cursors_v2, job_outcomes_v1,
--             queue_load_v1, maintenance_get_v1, queue_unread_v1, group_losses_v1,
--             why_no_worker_v1, host_defaults_differing_v1, flows_blocked_v1 and
--             schedules_blocked_v1 (read)
-- Locks:      none
create or replace function queen.attention_v1(p_limit int, p_offset int)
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
        '{pop_maintenance, push_maintenance, no_worker, crash_loop, duplicate_step, jobs_failing, flow_blocked, full, timers_overdue, schedules_overdue, no_consumer,
                                   expired_unread, schedules_blocked, defaults_differ, slow_consumer, lagging, paused, group_paused, dead_letters, retries_waiting}';
begin
    return (
        with mine as materialized (
            select q.* from queen.queues q where queen.scope_has_v1(q.name)
        ), cursors as (
            select q.name, c.consumer_group, c.oldest, c.retrying,
                   case
                       when c.room = 'group_paused' or x.crashing then c.pending
                       else coalesce(nullif(c.crashing_rows, 0), nullif(c.slow_rows, 0), c.pending)
                   end as pending,
                   case
                       when c.consumer_group = any (q.paused_groups) then 'group_paused'
                       when x.crashing
                           and queen.why_duplicate_step_v1(c.batch_end, c.expiries, c.last_error)
                           then 'duplicate_step'
                       when c.crashing_rows > 0
                           and (
                               select bool_and(
                                   queen.why_duplicate_step_v1(
                                       r.batch_end, r.expiries, r.last_error))
                               from queen.why_rows_v1(
                                   c.group_id, c.partition_id, c.jobs_floor, c_now, null,
                                   c_sampled_rows) as r
                               where r.batch_end is not null and r.expiries > 1
                           )
                           then 'duplicate_step'
                       when x.crashing or c.crashing_rows > 0 then 'crash_loop'
                       when x.slow or c.slow_rows > 0 then 'slow_consumer'
                       when c.rows_ready_at < t.late
                           or c.head_at < t.late
                           and (
                               select h.delayed_until is null
                               from queen.claim_hold_v1(null, t.late, q, c.unread, c.head_at) as h
                           )
                           then 'lagging'
                   end as state
            from mine q
            cross join lateral (select c_now - queen.queue_patience_v1(q) as late offset 0) as t
            cross join lateral (
                select *
                from queen.why_cursors_v2(q.id, c_now)
                where q.paused is not true and exists (select from queen.log_listed_v1(q.id, 0))
                offset 0
            ) as c
            cross join lateral queen.why_crash_loop_v1(
                c.batch_end, c.expiries, c.expiries_since_late_ack, c.isolating) as x
            where c.pending > 0
        ), blocked as materialized (
            select q.name, b.*
            from mine q, queen.flows_blocked_v1(q.name) as b
            where exists (
                      select
                      from queen.flow_jobs f
                      where f.state = 'failed' and f.ended_at is not null
                  )
        ), findings (state, queue, consumer_group, count, since) as materialized (
            select v.state, null, null, null::numeric, null::timestamptz
            from queen.maintenance_get_v1() as m,
                 lateral (
                     values ('pop_maintenance', m.pop), ('push_maintenance', m.push)
                 ) as v (state, is_on)
            where v.is_on
            union all
            select 'defaults_differ', null, null, count(*), null
            from queen.host_defaults_differing_v1(null)
            having count(*) > 0
            union all
            (
                select distinct on (c.name, c.consumer_group) c.state, c.name, c.consumer_group,
                                sum(c.pending), min(c.oldest)
                from cursors c
                where c.state is not null
                group by c.name, c.consumer_group, c.state
                order by c.name, c.consumer_group, array_position(c_urgency, c.state)
            )
            union all
            select 'retries_waiting', c.name, c.consumer_group, sum(c.retrying), null
            from cursors c
            where c.retrying > 0
            group by c.name, c.consumer_group
            union all
            select 'jobs_failing', q.name, g.consumer_group, o.failed, null
            from mine q
            cross join lateral queen.log_catalog_named_v1(q.id, queen.job_partition_name_v1()) as k
            cross join lateral (
                select x as member, x.consumer_group
                from queen.job_groups_v1(k.queue_id) as x
                offset 0
            ) as g
            cross join lateral queen.job_outcomes_v1(g.member, k.id) as o
            where o.failed >= c_least_failed and o.failed > o.completed
            union all
            select v.state, q.name, null, l.pending, null
            from queen.queue_load_v1(
                array(
                    select m.id
                    from mine m
                    where m.paused or queen.queue_is_limited_v1(m.max_size, m.enforce)
                )) as l
            join mine q on q.id = l.queue_id
            cross join lateral (
                values ('paused', q.paused and l.pending > 0),
                       ('full',
                        queen.queue_is_limited_v1(q.max_size, q.enforce)
                        and l.pending >= q.max_size)
            ) as v (state, applies)
            where v.applies
            union all
            select 'no_worker', q.name, n.consumer_group, n.ready, n.since
            from mine q, queen.why_no_worker_v1(q) as n
            union all
            select 'no_consumer', q.name, null, u.pending, u.oldest
            from mine q, queen.queue_unread_v1(q) as u
            where u.is_late
            union all
            select 'expired_unread', q.name, loss.consumer_group, loss.messages, null
            from mine q, queen.group_losses_v1(q.id) as loss
            where queen.loss_is_recent_v1(loss.lost_at)
            union all
            select 'dead_letters', q.name, null,
                   (select d.letters from queen.queue_dead_v1(q.id) as d),
                   null
            from mine q
            cross join lateral (
                select d.failed_at
                from queen.log_dlq d
                where d.queue_id = any (array[q.id])
                order by d.queue_id, d.failed_at desc
                limit 1
            ) as newest
            where newest.failed_at > c_now - interval '1 hour'
            union all
            select 'flow_blocked', b.name, null, b.keys, b.since
            from blocked b
            union all
            select 'schedules_blocked', b.queue, b.consumer_group, b.count, b.since
            from queen.schedules_blocked_v1(null, true) as b
            union all
            select t.state, t.queue collate "default", null, count(*), min(t.due_at)
            from (
                (
                    select 'timers_overdue' as state,
                           x.queue,
                           greatest(x.deliver_at, x.updated_at) as due_at
                    from queen.log_timers x
                    where x.visible_at <= c_now + interval '1 minute'
                      and queen.scope_has_v1(x.queue)
                    order by x.visible_at
                    limit c_due
                )
                union all
                (
                    select 'schedules_overdue', x.queue, x.next_at
                    from queen.schedules x
                    where x.visible_at <= c_now + interval '1 minute'
                      and queen.scope_has_v1(x.queue)
                    order by x.visible_at
                    limit c_due
                )
            ) as t
            where queen.schedule_is_overdue_v1(t.due_at)
            group by t.state, t.queue
        )
        select json_build_object(
            'findings', coalesce(
                json_agg(
                    queen.json_extend_v1(
                        json_build_object(
                            'state', p.state,
                            'queue', queen.name_plain_v1(p.queue),
                            'consumerGroup', p.consumer_group,
                            'count', p.count,
                            'oldestSeconds', case
                                when p.since is not null then queen.seconds_since_v1(p.since)
                            end),
                        (
                            select json_build_object('flowKey', b.flow_key)
                            from blocked b
                            where p.state = 'flow_blocked' and b.name = p.queue
                        ))
                    order by p.place),
                '[]'),
            'total', (select count(*) from findings))::text
        from (
            select f.*,
                   row_number()
                       over (
                           order by array_position(c_urgency, f.state), f.count desc, f.queue,
                                    f.consumer_group) as place
            from findings f
            order by place
            limit p_limit
            offset p_offset
        ) as p
    );
end
$$;
