-- why_starved_v1: a finding for each queue that the consumers of this one serve instead of it.
--
-- Algorithm:  a group starves if it has had no delivery for 30 seconds, although a message was
--             ready. That is twice the interval of list_polls. Under a short age limit, the message
--             need not have been ready for as long.
-- Tables:     worker_queues, list_polls, those of the functions called (read)
-- Locks:      none
create or replace function queen.why_starved_v1(p_queue queen.queues)
returns table (since timestamptz, finding json)
language plpgsql stable
rows 1
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_late constant timestamptz := c_now - interval '30 seconds';
begin
    if not (exists (select from queen.list_polls l where l.queue_id = p_queue.id)
            or exists (
                select
                from queen.worker_queues w
                where w.queue = p_queue.name and w.place > 1
            ))
        or p_queue.paused
        or p_queue.reopened_at > c_late
        or (select m.pop from queen.maintenance_get_v1() as m)
    then
        return;
    end if;
    return query
    with backlog (name, ready_at, active_at) as (
        select c.consumer_group, c.ready_at, c.active_at
        from queen.why_cursors_v2(p_queue.id, c_now) as c
        union all
        select i.consumer_group, null, i.active_at
        from queen.groups_idle_v1(p_queue.id) as i
        union all -- a poll that is served from an earlier queue may never subscribe to this one
        select g.name, u.ready_at, null
        from queen.queue_unread_v1(p_queue) as u,
             (
                 select l.consumer_group
                 from queen.list_polls l
                 where l.queue_id = p_queue.id
                 union
                 select w.consumer_group
                 from queen.worker_queues w
                 where w.queue = p_queue.name
                 limit 100
             ) as g (name)
    ), waiting as materialized (
        select b.name,
               greatest(min(b.ready_at), max(b.active_at)) as began_at,
               queen.why_preferred_v1(p_queue, b.name, c_late) as preferred
        from backlog b
        group by b.name
        having min(b.ready_at) < greatest(c_late, c_now - queen.queue_patience_v1(p_queue))
          and (max(b.active_at) > c_late) is not true
    )
    select min(w.began_at),
           json_build_object(
               'state', 'starved',
               'queue', o.name,
               'groups', array_agg(w.name order by w.name),
               'seconds', queen.seconds_since_v1(min(w.began_at)),
               'explanation', format(
                   'Jobs are ready, but the workers%s are busy with %s, which they serve first.',
                   ' of the group ' || string_agg(nullif(w.name, '__QUEUE_MODE__'), ' and '),
                   o.words),
               'remedy', 'Start a worker for this queue alone, '
                         'or add workers until the other queue runs empty.')
    from waiting w, queen.why_queue_words_v1(w.preferred) as o
    where w.preferred is not null
    group by o.name, o.words;
end
$$;
