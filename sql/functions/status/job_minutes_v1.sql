-- job_minutes_v1: the jobs that some queues have completed, and those that have ended as dead or
-- dropped, in each minute of the last hour.
--
-- Returns:    a JSON array, oldest first. It leaves out the last two minutes unless they have
--             figures, because the keeper may not have measured them.
-- Tables:     queue_metrics_minute (read)
-- Locks:      none
create or replace function queen.job_minutes_v1(p_queue_ids uuid[])
returns json
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
as $$
declare
    c_minute constant timestamptz := date_trunc('minute', now());
    c_minutes constant timestamptz[] := array(
        select generate_series(c_minute - interval '1 hour', c_minute, '1 minute')
    );
begin
    return (
        with sums as materialized (
            select m.minute,
                   sum(greatest(m.consumed + m.replays - m.failed - m.cancelled, 0)) as completed,
                   sum(m.failed) as failed
            from queen.queue_metrics_minute m
            where m.minute = any (c_minutes) and m.queue_id = any (p_queue_ids)
            group by m.minute
        )
        select json_agg(
            json_build_object(
                'minute', queen.time_text_v1(t.minute)::json,
                'completed', coalesce(s.completed, 0),
                'failed', coalesce(s.failed, 0))
            order by t.minute)
        from unnest(c_minutes) as t (minute)
        left join sums s on s.minute = t.minute
        where t.minute <= greatest(
                  c_minute - interval '2 minutes', (select max(x.minute) from sums x))
    );
end
$$;
