-- positions_prepare_v1: creates the partitions, subscriptions and cursors that a transaction's
-- positions name.
--
-- Parameters: p_queues, p_partitions  of the transaction's pushes, which are provisioned here too
--                 to keep the lock order
-- Returns:    the positions, each with the queue that serves its group (queue_serving_v1)
-- Raises:     QT004 for an unknown queue; QG001 for a new group with the mode 'existing'
-- Tables:     those of log_provision_v1; consumer_groups_metadata (insert, update)
-- Locks, in order: new queues rows; queues ascending by id, FOR UPDATE if a group is new or came
--             with the labels, and KEY SHARE otherwise; new partitions; those of
--             positions_place_v1 and log_cursors_ensure_v1
create or replace function queen.positions_prepare_v1(
    p_positions jsonb, p_queues text[], p_partitions text[]
)
returns jsonb
language plpgsql
as $$
declare
    v_registers boolean;
    v_has_sought boolean;
    v_served jsonb;
    v_unknown record;
    v_denied bigint;
    v_ids uuid[];
    v_groups text[];
begin
    perform queen.log_queue_create_v1(p_queues);

    -- A filtered group has no subscription in its source. It needs its partition in both queues.
    for v_try in 1 .. 2 loop
        select p_queues || array_agg(r.queue), p_partitions || array_agg(r.partition),
               bool_or(m.queue_id is null or m.by_labels is true),
               bool_or(m.sought_from is not null)
        into p_queues, p_partitions, v_registers, v_has_sought
        from queen.positions_rows_v1(p_positions) as r
        left join lateral queen.group_metadata_v1(r.queue_id, r.consumer_group) as m on true;
        exit when not v_registers;
        v_served := queen.positions_served_v1(p_positions);
        exit when v_served = p_positions;
        p_positions := v_served;
    end loop;
    if v_registers then
        perform
        from queen.queues q
        where q.id = any (array(select * from queen.queue_ids_v1(p_queues)))
        order by q.id
        for update;
    else
        perform
        from queen.queues q
        where q.id = any (array(select * from queen.queue_ids_v1(p_queues)))
        order by q.id
        for key share;
    end if;
    if v_registers and queen.positions_served_v1(p_positions) <> p_positions then
        raise serialization_failure using message = 'a group has just become filtered';
    end if;
    select r.place, r.queue
    into v_unknown
    from queen.positions_rows_v1(p_positions) as r
    where r.queue_id is null
    order by r.place
    limit 1;
    if found then
        raise exception 'positions[%]: queue "%" does not exist',
            v_unknown.place,
            left(queen.name_plain_v1(v_unknown.queue), 100)
            using errcode = 'QT004';
    end if;
    if v_registers then
        select min(r.place)
        into v_denied
        from queen.positions_rows_v1(p_positions) as r
        where r.mode = 'existing'
          and (select true from queen.group_metadata_v1(r.queue_id, r.consumer_group)) is null;
    end if;
    if v_denied is not null then
        raise exception 'positions[%]: choosing subscriptionMode for a new group needs a grant for '
            'all partitions', v_denied
            using errcode = 'QG001';
    end if;
    perform queen.log_provision_v1(p_queues, p_partitions);

    -- A group that sets positions may never pop, so this ends its absence.
    if v_registers then
        update queen.consumer_groups_metadata m
        set by_labels = null
        from queen.positions_rows_v1(p_positions) as r
        where m.queue_id = r.queue_id and m.consumer_group = r.consumer_group and m.by_labels;
        perform queen.queue_size_forget_v1(r.queue_id)
        from queen.positions_rows_v1(p_positions) as r
        where found;
    end if;

    with registered as (
        insert into queen.consumer_groups_metadata (
            queue_id, consumer_group, subscription_mode, subscription_timestamp, conflation)
        select r.queue_id, r.consumer_group, s.mode, s.moment,
               null -- the group's first pop chooses
        from queen.positions_rows_v1(p_positions) as r
        cross join lateral queen.log_subscription_v1(r.consumer_group, r.mode, '') as s
        where (select true from queen.group_metadata_v1(r.queue_id, r.consumer_group)) is null
        order by r.place
        on conflict
        do nothing
        returning queue_id, consumer_group
    )
    select array_agg(n.queue_id), array_agg(n.consumer_group)
    into v_ids, v_groups
    from registered n;
    if v_ids is not null and not v_registers then
        raise exception 'a consumer group was deleted meanwhile' using errcode = '40001';
    end if;
    perform queen.log_consumers_seed_v1(v_ids, v_groups) where v_ids is not null;

    if v_has_sought then
        perform queen.positions_place_v1(p_positions);
    end if;
    perform queen.log_cursors_ensure_v1(
        array_agg(r.partition_id), array_agg(r.consumer_group), true)
    from queen.positions_rows_v1(p_positions) as r;
    return p_positions;
end
$$;
