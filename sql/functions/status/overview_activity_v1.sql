-- overview_activity_v1: the caller's live totals, from which two calls give the current rates.
--
-- Parameters: p_minutes  how many past minutes to list, oldest first
-- Returns:    the answer of GET /api/v1/resources/activity, as text
-- Algorithm:  pushed and consumed come from offsets, so they cover every host and retention does not lower
--             them. The list ends two minutes ago, because the keeper may not have measured later ones.
-- Tables:     queues, queue_metrics_minute, those of queue_load_v1 (read)
-- Locks:      none
create or replace function queen.overview_activity_v1(p_minutes int)
returns text
language sql stable
set jit = off
as $$
    with visible as materialized (
        select i as id from queen.scope_queue_ids_v1() as i
    ), minutes as (
        select t.minute, coalesce(round(sum(m.pushed / m.seconds::numeric), 2), 0) as pushed,
               coalesce(round(sum(m.consumed / m.seconds::numeric), 2), 0) as consumed
        from (select date_trunc('minute', now()) - make_interval(mins => n + 1) as minute
              from generate_series(1, p_minutes) as n) as t
        left join queen.queue_metrics_minute m
          on m.minute = t.minute and m.minute > now() - make_interval(mins => p_minutes + 2)
         and m.queue_id in (select v.id from visible v)
        group by t.minute
    )
    select json_build_object(
        'timestamp', queen.time_text_v1(now())::json,
        'queues', (select count(*) from visible), 'partitions', coalesce(sum(l.partitions), 0),
        'pushed', coalesce(sum(l.pushed), 0), 'consumed', coalesce(sum(l.consumed), 0),
        'pending', coalesce(sum(l.pending), 0), 'processing', coalesce(sum(l.processing), 0),
        'deadLetters', coalesce(sum(l.dead), 0),
        'minutes', (select coalesce(json_agg(json_build_object(
                        'minute', queen.time_text_v1(x.minute)::json, 'pushedPerSecond', x.pushed,
                        'consumedPerSecond', x.consumed) order by x.minute), '[]') from minutes x))::text
    from queen.queue_load_v1(array(select v.id from visible v)) as l;
$$;
