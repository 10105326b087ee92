-- metrics_flows_v1: measures the held jobs of some queues.
--
-- Parameters: p_limit  how many queues are kept: first those with a blocked flow, then those with
--                 the oldest job
-- Returns:    [{queue: its id, age: of its oldest held job in seconds, blocked: the keys of
--             flows_blocked_v1}]
-- Tables:     queues, log_timers, flow_jobs (read)
-- Locks:      none
create or replace function queen.metrics_flows_v1(p_queue_ids uuid[], p_limit int)
returns jsonb
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select coalesce(jsonb_agg(m), '[]')
    from (
        select q.id as queue,
               queen.seconds_since_v1(oldest.deliver_at) as age,
               coalesce(b.keys, 0) as blocked
        from queen.queues q
        cross join lateral queen.timers_held_v1(q.name, p_limit => 1) as oldest
        left join lateral queen.flows_blocked_v1(q.name) as b on true
        where q.id = any (p_queue_ids)
        order by b.keys is null, oldest.deliver_at
        limit p_limit
    ) as m;
$$;
