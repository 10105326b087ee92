-- why_summary_v1: the limits that are in effect on a queue, and what concerns the queue as a whole.
--
-- Parameters: p_retries  some retry waits
--             p_has_key  as of why_queue_v1
-- Returns:    one row. A limit that is off is NULL. is_full: a push of one message is refused.
--             findings: a JSON array of states of why_advice_v1 and why_flows_v1, flow_paused,
--             starved, no_worker, worker_stuck, and expired_unread and
--             schedules_blocked for each group
-- Tables:     those of queue_room_look_v1, queue_unread_v1, why_no_worker_finding_v1,
--             why_worker_stuck_v1, why_expired_unread_v1,
--             schedules_summary_v1 and schedules_blocked_v1 (read)
-- Locks:      none
create or replace function queen.why_summary_v1(
    p_queue queen.queues, p_retries boolean, p_has_key boolean default true
)
returns table (max_deliveries int, max_size int, is_full boolean, schedules json, findings json)
language sql stable
as $$
    select queen.delivery_limit_v1(p_queue, p_group => null),
           nullif(p_queue.max_size, 0),
           s.is_full, s.schedules,
           (
               select coalesce(json_agg(f.finding order by f.state, f.since), '[]')
               from (
                   select a.state, null::timestamptz as since, to_json(a) as finding
                   from queen.why_advice_v1() as a
                   where a.state in (
                             case when s.is_full then 'full' end,
                             case
                                 when p_queue.encryption_enabled and not p_has_key then 'no_key'
                             end,
                             case when p_queue.paused then 'paused' end,
                             case
                                 when (s.schedules ->> 'overdue')::int > 0 then 'schedules_overdue'
                             end,
                             case when p_retries then 'retries_waiting' end,
                             (
                                 select 'no_consumer'
                                 from queen.queue_unread_v1(p_queue) as u
                                 where u.is_late
                             ))
                   union all
                   select w.state, null, w.finding
                   from queen.why_flows_v1(p_queue.name) as w
                   union all
                   select 'flow_paused', null, w.finding
                   from queen.why_flows_paused_v1(p_queue.name) as w
                   union all
                   select 'expired_unread', w.lost_at, w.finding
                   from queen.why_expired_unread_v1(p_queue) as w
                   union all
                   select w.state, null, w.finding
                   from queen.why_readers_v1(p_queue) as w
                   union all
                   select 'starved', w.since, w.finding
                   from queen.why_starved_v1(p_queue) as w
                   union all
                   select 'no_worker', w.since, w.finding
                   from queen.why_no_worker_finding_v1(p_queue) as w
                   union all
                   select 'worker_stuck', null, w.finding
                   from queen.why_worker_stuck_v1(p_queue.name) as w
                   union all
                   select 'schedules_blocked', b.since,
                          queen.json_extend_v1(
                              json_build_object('state', 'schedules_blocked', 'count', b.count),
                              to_json(a))
                   from queen.schedules_blocked_v1(p_queue.name, false) as b,
                        queen.schedule_advice_v1(b.key, b.consumer_group) as a
                   where (s.schedules ->> 'count')::int > 0
               ) as f
           )
    from (
        select exists (
                   select
                   from queen.queue_room_look_v1(array[p_queue.name], '{1}', '{0}', '{}', '{}')
               ) as is_full,
               queen.schedules_summary_v1(p_queue.name) as schedules
        offset 0
    ) as s;
$$;
