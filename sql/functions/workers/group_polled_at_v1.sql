-- group_polled_at_v1: the last sign of a consumer of a group (README.md); NULL = there is none.
--
-- Parameters: p_group  without a name, it stands for the groups that the queue has yet to get
--             p_enough  the search ends at the first time after this
-- Tables:     list_polls, queues, log_groups, log_totals, consumer_groups_metadata, worker_queues,
--             those of workers_of_v1 and group_busy_at_v1 (read)
-- Locks:      none
create or replace function queen.group_polled_at_v1(
    p_group queen.log_groups, p_enough timestamptz, p_now timestamptz
)
returns timestamptz
language plpgsql stable
as $$
declare
    v_list queen.list_polls;
    v_at timestamptz;
begin
    select *
    into v_list
    from queen.list_polls l
    where l.queue_id = p_group.queue_id and l.consumer_group = p_group.consumer_group;
    v_at := greatest(
        v_list.polled_at,
        (
            select max(w.busy_at)
            from queen.workers_of_v1(p_group.queue_id, p_group.consumer_group) as w
            where w.key not in (
                      select s.worker
                      from queen.worker_queues s
                      where s.stuck
                        and s.queue
                            = (select q.name from queen.queues q where q.id = p_group.queue_id)
                  )
        ),
        (
            select max(t.active_at)
            from queen.log_totals_v1(p_group.queue_id, nullif(p_group.id, 0)) as t
        ),
        (
            select m.created_at
            from queen.consumer_groups_metadata m
            where m.queue_id = p_group.queue_id
              and m.consumer_group = p_group.consumer_group
              and not queen.subscription_awaits_pop_v1(m)
        ));
    if v_at > p_enough or p_group.consumer_group is null then
        return v_at;
    end if;
    return greatest(
        v_at,
        queen.group_busy_at_v1(p_group, p_now, p_enough, p_now),
        (
            select max(queen.group_busy_at_v1(g.member, v_list.polled_at, p_enough, p_now))
            from unnest(v_list.served) as s,
                 lateral (
                     select x as member
                     from queen.log_groups x
                     where x.queue_id = (select q.id from queen.queues q where q.name = s ->> 0)
                       and x.consumer_group = s ->> 1
                       and x.id <> p_group.id
                     limit 1
                 ) as g
        ));
end
$$;
