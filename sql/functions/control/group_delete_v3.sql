-- group_delete_v3: forgets a group, on one queue or everywhere, in one commit. Its next pop is a
-- first contact.
--
-- Parameters: p_queue     NULL = every queue
--             p_metadata  its subscriptions too; else they place the cursors that its next pop
--                 makes. Those to labels end only if it is deleted everywhere.
--             p_counts    skipped and redelivered are wanted
--             p_small     a queue with more partitions is large
-- Returns:    cursors  how many it had, including those not made yet; subscriptions  how many were
--             deleted
--             skipped, redelivered  as group_delete_effect_v1, and in a large queue as
--             why_removals_v1
-- Algorithm:  the group's row goes or gets a new id. That detaches it from its cursors, its work
--             list and its totals.
--             In a large queue only those of group_listed_v1 are deleted here, and the cleanup
--             deletes the others.
--             No push waits. Dead letters stay, and the group's options go.
-- Raises:     that of reader_group_delete_check_v1
-- Tables:     queues (update), log_catalog (read), label_subscriptions, consumer_groups_metadata,
--             log_walks (delete), log_groups (update, delete),
--             log_work (insert), flow_skips (delete), those of flow_offsets_settle_v1,
--             flow_replays_delete_v1, log_cursors_drop_v1 and log_cleanup_begin_v2
-- Locks, in order: for a filtered group, that of readers_turn_v1 and its sources FOR NO KEY UPDATE;
--             its label_subscriptions FOR UPDATE ascending by key; those of
--             flow_jobs_lock_v1;
--             the group's queues FOR NO KEY UPDATE and its log_groups FOR UPDATE, both ascending by
--             id; its listed log_consumers FOR UPDATE ascending by partition_id, then the idle ones
create or replace function queen.group_delete_v3(
    p_group text,
    p_queue text,
    p_metadata boolean,
    p_counts boolean,
    p_small int default 5000,
    out cursors bigint,
    out subscriptions bigint,
    out skipped bigint,
    out redelivered bigint
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    c_names constant text[] := array[p_queue, queen.name_filter_v1(p_queue, p_group)];
    c_hidden constant text[] := array(
        select queues.name
        from queen.queues
        where queues.filter_of is not null
          and queues.filter_group = p_group
          and p_metadata
          and (p_queue is null or queues.name = any (c_names))
          and queen.scope_has_v1(queues.name)
    );
    v_queues uuid[];
    v_large_queues uuid[];
    v_groups queen.log_groups[];
    v_group queen.log_groups;
    v_subscription queen.consumer_groups_metadata;
    v_ids uuid[];
    v_large boolean;
    v_source uuid; -- of a hidden queue, which lacks the partitions without a match
    v_effect record;
begin
    select 0, 0, 0, 0 into cursors, subscriptions, skipped, redelivered;
    perform queen.readers_turn_v1(c_hidden[1]) where c_hidden <> '{}';
    perform
    from queen.queues
    where queues.name = any (array(select queen.name_source_v1(unnest(c_hidden))))
    order by queues.id
    for no key update;

    -- 1. With p_metadata and no queue, delete its subscriptions to labels.
    if p_queue is null and p_metadata then
        delete from queen.label_subscriptions subscription
        where subscription.key in (
                  select held.key
                  from queen.label_subscriptions held
                  where held.key in (select * from queen.scope_label_subscriptions_v1(p_group))
                  order by held.key
                  for update
              );
        get diagnostics subscriptions = row_count;
    end if;

    -- 2. Lock its cancelled replays, its queues, its rows of log_groups, and the cursors on its
    --    work lists. Delete its options.
    perform queen.flow_jobs_lock_v1(
        array(
            select replay.message_id
            from queen.queues
            cross join lateral queen.log_group_v1(queues.id, p_group) as log_group
            join queen.flow_jobs replay
                on replay.replayed_for = log_group.id and replay.partition_id is null
            where (p_queue is null or queues.name = any (c_names))
              and queen.scope_has_v1(queues.name)
              and replay.ended_at is not null
        ));
    v_queues := array(
        select queues.id
        from queen.queues
        where (p_queue is null or queues.name = any (c_names))
          and queen.scope_has_v1(queues.name)
          and (exists (
                   select
                   from queen.log_groups
                   where log_groups.queue_id = queues.id and log_groups.consumer_group = p_group
               )
               or queues.group_overrides ? p_group)
        order by queues.id
        for no key update
    );
    v_groups := array(
        select log_groups
        from queen.log_groups
        where log_groups.queue_id = any (v_queues) and log_groups.consumer_group = p_group
        order by log_groups.id
        for update
    );
    perform queen.reader_group_delete_check_v1(group_row.id) from unnest(v_groups) as group_row;
    perform queen.group_options_store_v1(queues.id, p_group, '{}')
    from queen.queues
    where queues.id = any (v_queues) and queues.group_overrides ? p_group;
    v_large_queues := array(
        select queue.id
        from unnest(v_queues) as queue (id)
        where (queen.log_walk_page_v1(
                   queue.id, '00000000-0000-0000-0000-000000000000', p_small)).next_id is not null
    );
    v_ids := array(
        select listed.id
        from unnest(v_groups) as group_row,
             queen.group_listed_v1(
                 group_row, p_small, group_row.queue_id = any (v_large_queues)) as listed
    );
    perform from queen.log_cursors_lock_v1(v_ids, array_fill(p_group, array[cardinality(v_ids)]));
    perform queen.await_standby_v1();

    foreach v_group in array v_groups loop
        -- 3. In each queue, count the cursors, and the messages that are skipped or redelivered.
        select *
        into v_subscription
        from queen.consumer_groups_metadata metadata
        where metadata.queue_id = v_group.queue_id and metadata.consumer_group = p_group;
        v_ids :=
            (queen.log_walk_page_v1(
                 v_group.queue_id, '00000000-0000-0000-0000-000000000000', p_small + 1)).ids;
        v_source := (select filter_of from queen.queues where queues.id = v_group.queue_id);
        v_large := cardinality(v_ids) > p_small;
        cursors := cursors
            + case
                when v_source is not null then (queen.queue_stored_v1(v_source)).partitions
                when v_group.cursors_from is null
                    then (
                        select resting.partitions
                        from queen.queue_rest_v1(v_group.queue_id) as resting
                        where resting.consumer_group = p_group
                    )
                        + (
                            select count(*)
                            from queen.log_active_v1(v_group.queue_id) as active,
                                 queen.log_cursor_v1(active.id, p_group) as consumer
                            where consumer.epoch >= v_group.id
                        )
                when v_large then (queen.queue_stored_v1(v_group.queue_id)).partitions
                else cardinality(v_ids)
            end;
        if p_counts then
            select effect.skipped, effect.redelivered
            into v_effect
            from (
                select removal.skipped, removal.redelivered
                from queen.why_removals_v1(v_group.queue_id, p_metadata) as removal
                where v_large and removal.consumer_group = p_group
                union all
                select *
                from queen.group_delete_effect_v1(
                    v_group, v_ids, queen.group_restart_v1(v_subscription, p_metadata))
                where not v_large
            ) as effect;
            skipped := skipped + v_effect.skipped;
            redelivered := redelivered + v_effect.redelivered;
        end if;
        if v_large then
            v_ids := array(
                select listed.id
                from queen.group_listed_v1(v_group, p_small, p_large => true) as listed
            );
        end if;

        -- 4. Delete the group, or give it a new id if its subscription stays.
        -- What only this group had consumed may be pending again.
        perform queen.queue_size_forget_v1(v_group.queue_id);
        delete from queen.log_walks
        where log_walks.queue_id = v_group.queue_id and log_walks.group_id = v_group.id;
        delete from queen.flow_skips where flow_skips.group_id = v_group.id;
        perform queen.flow_replays_delete_v1(v_group);
        if p_metadata or v_subscription.queue_id is null then
            delete from queen.consumer_groups_metadata metadata
            where metadata.queue_id = v_group.queue_id and metadata.consumer_group = p_group;
            subscriptions := subscriptions + found::int;
            delete from queen.log_groups where log_groups.id = v_group.id;
        else
            update queen.log_groups
            set id = default, cursors_from = null, cursors_epoch = null, seeding = false
            where log_groups.id = v_group.id;
        end if;
        -- 5. Delete its cursors. The cleanup deletes the rest of those in a large queue.
        v_ids :=
            (queen.log_cursors_drop_v1(v_group.queue_id, p_group, v_ids, p_wait => true)).dropped;
        update queen.queues
        set removed_groups = queues.removed_groups || p_group
        where v_large and queues.id = v_group.queue_id and p_group <> all (queues.removed_groups);
        if v_large or cardinality(v_ids) > queen.log_seed_step_v1() then
            perform queen.log_cleanup_begin_v2(v_group.queue_id, p_group);
        else
            perform queen.log_work_add_v1(
                v_group.queue_id, p_group_id => 0, p_partition_ids => v_ids);
        end if;
        perform queen.flow_offsets_settle_v1(partition.id)
        from queen.partitions_named_v1(v_group.queue_id, 'Default') as partition (id);
    end loop;

    -- 6. A filtered group's hidden queue goes with its subscription.
    update queen.queues
    set filtered_groups = nullif(array_remove(queues.filtered_groups, p_group), '{}')
    where queues.name = any (array(select queen.name_source_v1(unnest(c_hidden))));
    perform queen.queue_delete_v2(hidden.name, null, null, null, p_force => false)
    from unnest(c_hidden) as hidden (name);
end
$$;
