-- why_no_worker_finding_v1: the finding no_worker, for all groups of why_no_worker_v1 together.
--
-- Returns:    at most one row. It names up to ten schedules of the queue's definition, because they
--             outlast a task that is removed from the code.
-- Tables:     queue_definitions, schedules, those of why_no_worker_v1 (read)
-- Locks:      none
create or replace function queen.why_no_worker_finding_v1(p_queue queen.queues)
returns table (since timestamptz, finding json)
language plpgsql stable
rows 1
as $$
declare
    v_unpolled record;
    v_keys text[];
    v_remedy text :=
        'Start a worker. If one is running, check its log, queue name, group and tenant.';
begin
    select min(n.since) as since,
           sum(n.ready) as ready,
           array_remove(array_agg(n.consumer_group order by n.consumer_group), null) as groups,
           string_agg(nullif(n.consumer_group, '__QUEUE_MODE__'), ' or ') as group_words
    into v_unpolled
    from queen.why_no_worker_v1(p_queue) as n
    having count(*) > 0;
    if not found then
        return;
    end if;

    -- While the worker of the definition runs, the task exists, and only some group lacks a worker.
    select array_agg(k.key)
    into v_keys
    from (
        select s.key
        from queen.queue_definitions d,
             jsonb_object_keys(d.schedules) as defined (key),
             queen.schedule_get_v1(p_queue.name, defined.key) as s
        where d.queue_id = p_queue.id
          and not s.paused
          and not exists (
              select
              from queen.workers w
              where w.key = d.worker and not queen.worker_is_lost_v1(w.seen_at)
          )
        order by s.key
        limit 10
    ) as k;
    if v_keys is not null then
        v_remedy := v_remedy
            || format(
                ' If the task was removed from the code, '
                'delete its %s %s with queenctl schedule delete.',
                case cardinality(v_keys) when 1 then 'schedule' else 'schedules' end,
                (select string_agg(to_json(k)::text, ', ') from unnest(v_keys) as k));
    end if;

    since := v_unpolled.since;
    finding := json_strip_nulls(
        json_build_object(
            'state', 'no_worker',
            'explanation', format(
                '%s no worker%s has polled for them for over a minute.',
                case
                    when v_unpolled.ready > 0 then 'Jobs are ready, but'
                    else 'Jobs have expired, and'
                end,
                ' of the group ' || v_unpolled.group_words),
            'remedy', v_remedy,
            'groups', v_unpolled.groups,
            'seconds', queen.seconds_since_v1(since),
            'schedules', v_keys));
    return next;
end
$$;
