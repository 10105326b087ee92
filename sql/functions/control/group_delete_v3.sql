-- group_delete_v3: forgets a group, on one queue or everywhere, in one commit. Its next pop is a
-- first contact.
--
-- Parameters: p_queue     NULL = every queue
--             p_metadata  its subscriptions too; else they place the cursors that its next pop
--                 makes.
--                         Those to labels end only if it is deleted everywhere.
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
--             No push waits. Dead letters stay.
-- Tables:     queues (update), log_catalog (read), label_subscriptions, consumer_groups_metadata,
--             log_walks (delete), log_groups (update, delete),
--             log_work (insert), flow_skips (delete), those of flow_offsets_settle_v1,
--             log_cursors_drop_v1 and log_cleanup_begin_v2
-- Locks, in order: its label_subscriptions FOR UPDATE ascending by key;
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
    v_queues uuid[];
    v_large_queues uuid[];
    v_groups queen.log_groups[];
    v_group queen.log_groups;
    v_subscription queen.consumer_groups_metadata;
    v_ids uuid[];
    v_large boolean;
    v_effect record;
begin
    select 0, 0, 0, 0 into cursors, subscriptions, skipped, redelivered;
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
    v_queues := array(
        select q.id
        from queen.queues q
        where (p_queue is null or q.name = p_queue)
          and queen.scope_has_v1(q.name)
          and exists (
              select
              from queen.log_groups g
              where g.queue_id = q.id and g.consumer_group = p_group
          )
        order by q.id
        for no key update
    );
    v_groups := array(
        select g
        from queen.log_groups g
        where g.queue_id = any (v_queues) and g.consumer_group = p_group
        order by g.id
        for update
    );
    v_large_queues := array(
        select q.id
        from unnest(v_queues) as q (id)
        where (queen.log_walk_page_v1(
                   q.id, '00000000-0000-0000-0000-000000000000', p_small)).next_id is not null
    );
    v_ids := array(
        select w.id
        from unnest(v_groups) as g,
             queen.group_listed_v1(g, p_small, g.queue_id = any (v_large_queues)) as w
    );
    perform from queen.log_cursors_lock_v1(v_ids, array_fill(p_group, array[cardinality(v_ids)]));
    perform queen.await_standby_v1();

    foreach v_group in array v_groups loop
        select *
        into v_subscription
        from queen.consumer_groups_metadata m
        where m.queue_id = v_group.queue_id and m.consumer_group = p_group;
        v_ids :=
            (queen.log_walk_page_v1(
                 v_group.queue_id, '00000000-0000-0000-0000-000000000000', p_small + 1)).ids;
        v_large := cardinality(v_ids) > p_small;
        cursors := cursors
            + case
                when v_group.cursors_from is null
                    then (
                        select r.partitions
                        from queen.queue_rest_v1(v_group.queue_id) as r
                        where r.consumer_group = p_group
                    )
                        + (
                            select count(*)
                            from queen.log_active_v1(v_group.queue_id) as a,
                                 queen.log_cursor_v1(a.id, p_group) as c
                            where c.epoch >= v_group.id
                        )
                when v_large then (queen.queue_stored_v1(v_group.queue_id)).partitions
                else cardinality(v_ids)
            end;
        if p_counts then
            select e.skipped, e.redelivered
            into v_effect
            from (
                select x.skipped, x.redelivered
                from queen.why_removals_v1(v_group.queue_id, p_metadata) as x
                where v_large and x.consumer_group = p_group
                union all
                select *
                from queen.group_delete_effect_v1(
                    v_group, v_ids, queen.group_restart_v1(v_subscription, p_metadata))
                where not v_large
            ) as e;
            skipped := skipped + v_effect.skipped;
            redelivered := redelivered + v_effect.redelivered;
        end if;
        if v_large then
            v_ids := array(select w.id from queen.group_listed_v1(v_group, p_small, true) as w);
        end if;

        -- what only this group had consumed may be pending again
        perform queen.queue_size_forget_v1(v_group.queue_id);
        delete from queen.log_walks w
        where w.queue_id = v_group.queue_id and w.group_id = v_group.id;
        delete from queen.flow_skips s where s.group_id = v_group.id;
        if p_metadata or v_subscription.queue_id is null then
            delete from queen.consumer_groups_metadata m
            where m.queue_id = v_group.queue_id and m.consumer_group = p_group;
            subscriptions := subscriptions + found::int;
            delete from queen.log_groups g where g.id = v_group.id;
        else
            update queen.log_groups g
            set id = default, cursors_from = null, cursors_epoch = null, seeding = false
            where g.id = v_group.id;
        end if;
        v_ids := (queen.log_cursors_drop_v1(v_group.queue_id, p_group, v_ids, true)).dropped;
        update queen.queues q
        set removed_groups = q.removed_groups || p_group
        where v_large and q.id = v_group.queue_id and p_group <> all (q.removed_groups);
        if v_large or cardinality(v_ids) > queen.log_seed_step_v1() then
            perform queen.log_cleanup_begin_v2(v_group.queue_id, p_group);
        else
            perform queen.log_work_add_v1(v_group.queue_id, 0, v_ids);
        end if;
        perform queen.flow_offsets_settle_v1(k.id)
        from queen.partitions_named_v1(v_group.queue_id, 'Default') as k (id);
    end loop;
end
$$;
