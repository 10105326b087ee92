-- log_group_register_v1: the durable subscription of groups to queues, at a group's first pop.
--
-- Parameters: p_queue_ids  queues; NULL elements are never registered
--             p_groups, p_sub_modes, p_sub_froms  aligned: who subscribes, and from where
--             p_conflate   aligned: the delivery policy that a first pop asks for; NULL = none
--             p_workers    aligned: the lease ids of the pops
-- Raises:     QG001 if a pop with the mode 'existing' would choose its group's start, or make it
--             conflate
-- Returns:    per element: registered: is the group registered on the queue now? false: another call is
--             at it, the queue is gone, or the group has become filtered there; the caller looks again soon. conflation: the stored policy,
--             NULL when not registered.
-- Algorithm:  registered pairs cost two index probes. For the rest: a try-lock keeps concurrent first
--             pops from queueing up behind each other; the queue rows are locked FOR UPDATE, which
--             waits for pushes that are creating partitions and holds off new ones: a partition is either
--             seeded, or its creator sees the group. Then records, then the first step of seeding.
--             No push waits in a large queue: later steps find a partition that is being created.
--             An earlier record has no policy yet, and gets that (subscriptions/README.md). One whose cursors
--             were deleted is only seeded again, and waits for no lock.
-- Tables:     consumer_groups_metadata (insert, update), queues (read), those of log_consumers_seed_v1
-- Locks, in order: advisory (try), queues FOR UPDATE (large ones FOR NO KEY UPDATE) ascending by id, those of log_consumers_seed_v1.
create or replace function queen.log_group_register_v1(p_queue_ids uuid[], p_groups text[],
                                                       p_sub_modes text[], p_sub_froms text[],
                                                       p_conflate boolean[],
                                                       out registered boolean[], out conflation boolean[],
                                                       p_workers text[] default null)
language plpgsql
as $$
#variable_conflict use_column
declare
    v_queue_ids uuid[];
    v_groups text[];
    v_alive uuid[] := '{}';
    v_id uuid;
begin
    select array_agg(m.conflation is not null and g.cursors_from is not null order by u.ord), array_agg(m.conflation order by u.ord)
    into registered, conflation
    from unnest(p_queue_ids, p_groups) with ordinality as u (queue_id, consumer_group, ord)
    left join queen.consumer_groups_metadata m using (queue_id, consumer_group)
    left join queen.log_groups g using (queue_id, consumer_group);
    if not (false = any (registered)) or registered is null then
        return;
    end if;

    select array_agg(t.queue_id), array_agg(t.consumer_group) into v_queue_ids, v_groups
    from (select distinct u.queue_id, u.consumer_group
          from unnest(p_queue_ids, p_groups, registered) as u (queue_id, consumer_group, known)
          where not u.known and u.queue_id is not null
          limit 1000) as t -- the others next time: PostgreSQL has room for a limited number of locks
    where pg_try_advisory_xact_lock(hashtextextended(t.queue_id || '/' || t.consumer_group, 42));
    if v_queue_ids is null then
        return;
    end if;
    perform queen.commit_durably_v1(); -- a subscription that began again later would skip messages

    for v_id in
        select distinct u.id from unnest(p_queue_ids, log_group_register_v1.conflation) as u (id, policy)
        where u.policy is null and u.id = any (v_queue_ids)
        order by u.id
    loop
        if exists (select from queen.log_catalog_page_v1(v_id, '', 1, queen.log_seed_step_v1())) then
            perform from queen.queues q where q.id = v_id for no key update;
        else
            perform from queen.queues q where q.id = v_id for update;
        end if;
        v_alive := v_alive || case when found then v_id end;
    end loop;
    select array_agg(u.id), array_agg(u.name) into v_queue_ids, v_groups
    from unnest(v_queue_ids, v_groups) as u (id, name)
    where (select u.name = any (q.filtered_groups) from queen.queues q where q.id = u.id) is not true;
    if 'existing' = any (p_sub_modes) and exists (
        select
        from unnest(p_queue_ids, p_groups, p_sub_modes, p_conflate)
            as pop (queue_id, name, mode, conflate)
        left join lateral queen.group_metadata_v1(pop.queue_id, pop.name) as stored on true
        where pop.mode = 'existing'
          and pop.queue_id = any (v_alive)
          and stored.conflation is null
          and (pop.conflate or stored.queue_id is null or stored.sought_from is not null)
    ) then
        raise exception 'the pop may not choose for its group' using errcode = 'QG001';
    end if;

    insert into queen.consumer_groups_metadata as earlier (queue_id, consumer_group, subscription_mode,
                                                           subscription_timestamp, epoch, conflation, by_sqs)
    select distinct on (u.queue_id, u.consumer_group) u.queue_id, u.consumer_group, s.mode,
           case when n.from_now then clock_timestamp() else s.moment end, case when n.from_now then queen.log_epoch_begin_v1() end,
           coalesce(u.conflate, false) and u.consumer_group <> '__QUEUE_MODE__',
           queen.lease_is_of_sqs_v1(p_workers[u.ord])
    from unnest(p_queue_ids, p_groups, p_sub_modes, p_sub_froms, p_conflate) with ordinality
        as u (queue_id, consumer_group, sub_mode, sub_from, conflate, ord)
    join unnest(v_queue_ids, v_groups) as t (queue_id, consumer_group) using (queue_id, consumer_group)
    join queen.queues q on q.id = u.queue_id
    cross join lateral queen.log_subscription_v1(u.consumer_group, u.sub_mode, u.sub_from) as s
    -- A poll has waited for all that comes into a queue that is younger than itself.
    cross join lateral (select s.mode = 'new' and q.created_at not between s.moment and clock_timestamp() as from_now) as n
    where u.queue_id = any (v_alive)
    order by u.queue_id, u.consumer_group, u.ord
    on conflict (queue_id, consumer_group) do update
    set conflation = excluded.conflation, by_labels = null, sought_from = null,
        by_sqs = case when queen.subscription_awaits_pop_v1(earlier) then excluded.by_sqs end,
        created_at = case when queen.subscription_awaits_pop_v1(earlier) then excluded.created_at
                          else earlier.created_at end,
        (subscription_mode, subscription_timestamp, epoch) = (
            select earlier.subscription_mode, earlier.subscription_timestamp, earlier.epoch
            where earlier.sought_from is null
            union all -- after a seek the pop chooses, and what has followed the seek is new
            select 'new', earlier.sought_from, earlier.epoch
            where earlier.sought_from is not null and excluded.subscription_mode = 'new'
            union all
            select excluded.subscription_mode, excluded.subscription_timestamp, excluded.epoch
            where earlier.sought_from is not null and excluded.subscription_mode <> 'new')
    where earlier.conflation is null;
    perform queen.queue_size_forget_v1(u.id) from unnest(v_alive) as u (id); -- an absent group's lag counts from now on

    perform queen.log_consumers_seed_v1(array_agg(u.id), array_agg(u.name))
    from unnest(v_queue_ids, v_groups) as u (id, name)
    cross join lateral (select from queen.queues q where q.id = u.id for no key update skip locked) as held;

    perform queen.pop_group_warn_v1(u.id, u.name, m.subscription_mode)
    from unnest(p_queue_ids, p_groups, log_group_register_v1.conflation) as u (id, name, policy),
         queen.group_metadata_v1(u.id, u.name) as m
    where u.policy is null and m.conflation is not null;

    select array_agg(m.conflation is not null and g.cursors_from is not null order by u.ord), array_agg(m.conflation order by u.ord)
    into registered, conflation
    from unnest(p_queue_ids, p_groups) with ordinality as u (queue_id, consumer_group, ord)
    left join queen.consumer_groups_metadata m using (queue_id, consumer_group)
    left join queen.log_groups g using (queue_id, consumer_group);
end
$$;
