-- list_polls_add_v1: records that polls of several queues have had a delivery. Only job queues get
-- a row.
--
-- Parameters: p_polls  an array of {served: [queue, group]}, each with entries: [[queue, group],
--                 ...], or with namespace, task and scope
-- Tables:     list_polls (insert, update), queues, log_catalog (read)
-- Locks:      the list_polls rows, by key
create or replace function queen.list_polls_add_v1(p_polls jsonb)
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_most_served constant int := 16;
    c_most_labelled constant int := 10000;
    v_poll jsonb;
    v_polls jsonb[] := '{}';
begin
    set local synchronous_commit = off;
    for v_poll in select * from jsonb_array_elements(p_polls) loop
        if not v_poll ? 'entries' then
            perform set_config('queen.scope', v_poll ->> 'scope', true);
            v_poll := v_poll
                || jsonb_build_object(
                    'entries', array(
                        select jsonb_build_array(q.name, v_poll -> 'served' -> 1)
                        from queen.pop_labelled_queues_v1(
                            v_poll ->> 'namespace', v_poll ->> 'task', v_poll -> 'served' ->> 1,
                            c_most_labelled) as q
                    ));
        end if;
        v_polls := v_polls || v_poll;
    end loop;
    insert into queen.list_polls as l (queue_id, consumer_group, polled_at, served)
    select q.id, e.entry ->> 1, clock_timestamp(),
           (array_agg(distinct p.poll -> 'served'))[: c_most_served]
    from unnest(v_polls) as p (poll)
    cross join lateral jsonb_array_elements(p.poll -> 'entries') as e (entry)
    cross join lateral (
        select x.id
        from queen.queues x
        where x.name = e.entry ->> 0 and queen.queue_has_jobs_v1(x)
        limit 1
    ) as q
    group by 1, 2
    order by 1, 2
    on conflict (queue_id, consumer_group)
    do update
    set polled_at = excluded.polled_at,
        served = (excluded.served
                      || array(
                          select s from unnest(l.served) as s where s <> all (excluded.served)
                      ))[: c_most_served];
end
$$;
