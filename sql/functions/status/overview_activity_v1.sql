-- overview_activity_v1: the caller's live totals, from which two calls give the current rates.
--
-- Parameters: p_minutes  how many past minutes to list, oldest first
--             p_queue    '' = all queues of the caller
-- Returns:    the answer of GET /api/v1/resources/activity, as text
-- Algorithm:  pushed and consumed come from offsets, so they cover every host and retention does
--             not lower them. The list ends two minutes ago, because the keeper may not have
--             measured later ones.
-- Tables:     queues, queue_metrics_minute, those of queue_load_v1, parked_now_v1 and
--             backlog_history_v1 (read)
-- Locks:      none
create or replace function queen.overview_activity_v1(p_minutes int, p_queue text)
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
as $$
declare
    c_queues constant uuid[] := case
        when p_queue = '' then array(select queen.scope_queue_ids_v1())
        else array(select q.id from queen.queues q where q.name = p_queue)
    end;
    c_minutes constant timestamptz[] := array(
        select date_trunc('minute', now()) - make_interval(mins => n + 1)
        from generate_series(p_minutes, 1, -1) as n
    );
    v_minutes json := '[]';
begin
    if p_minutes > 0 then
        select json_agg(
            json_build_object(
                'minute', queen.time_text_v1(t.minute)::json,
                'pushedPerSecond', coalesce(r.pushed, 0),
                'consumedPerSecond', coalesce(r.consumed, 0),
                'pending', b.pending,
                'processing', b.processing)
            order by t.minute)
        into v_minutes
        from unnest(c_minutes) as t (minute)
        left join (
            select m.minute,
                   round(sum(m.pushed / m.seconds::numeric), 2) as pushed,
                   round(sum(m.consumed / m.seconds::numeric), 2) as consumed
            from queen.queue_metrics_minute m
            where m.minute = any (c_minutes) and m.queue_id = any (c_queues)
            group by m.minute
        ) as r
            on r.minute = t.minute
        left join queen.backlog_history_v1(c_queues, c_minutes[1]) as b on b.minute = t.minute;
    end if;
    return (
        select json_build_object(
            'timestamp', queen.time_text_v1(now())::json,
            'queues', cardinality(c_queues),
            'partitions', coalesce(sum(l.partitions), 0),
            'pushed', coalesce(sum(l.pushed), 0),
            'consumed', coalesce(sum(l.consumed), 0),
            'pending', coalesce(sum(l.pending), 0),
            'processing', coalesce(sum(l.processing), 0),
            'deadLetters', coalesce(sum(l.dead), 0),
            'waitingPolls', (
                select coalesce(sum(w.polls), 0)
                from queen.parked_now_v1() as w
                join unnest(c_queues) as u (id) on u.id = w.queue_id
            ),
            'minutes', v_minutes)::text
        from queen.queue_load_v1(c_queues) as l
    );
end
$$;
