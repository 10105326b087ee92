-- why_worker_stuck_v1: the finding for live workers that report that they can start no job of a
-- queue.
--
-- Returns:    at most one row, which names one of the workers
-- Tables:     worker_queues, workers (read)
-- Locks:      none
create or replace function queen.why_worker_stuck_v1(p_queue text)
returns table (finding json)
language plpgsql stable
rows 1
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_stuck record;
begin
    select count(distinct w.key) as workers,
           array_agg(distinct q.consumer_group) as groups,
           min(format('%s:%s', w.host, w.pid)) as example
    into v_stuck
    from queen.worker_queues q,
         lateral (select * from queen.workers x where x.key = q.worker limit 1) as w
    where q.queue = p_queue
      and q.stuck
      and w.state = 'working'
      and not queen.worker_is_lost_v1(w.seen_at);
    if v_stuck.workers = 0 then
        return;
    end if;

    finding := json_build_object(
        'state', 'worker_stuck',
        'explanation', format(
            '%s can start no job of this queue, because of hung handlers or a blocked event loop, '
            'or because newer code lacks the task.',
            case v_stuck.workers
                when 1 then format('The worker %s', v_stuck.example)
                else format('%s workers, such as %s,', v_stuck.workers, v_stuck.example)
            end),
        'remedy', 'Restart each stuck worker. Its log names the cause.',
        'groups', v_stuck.groups,
        'count', v_stuck.workers);
    return next;
end
$$;
