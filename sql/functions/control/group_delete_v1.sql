-- group_delete_v1: forgets a group, on one queue or everywhere. Its next pop is a first contact.
--
-- Parameters: p_group
--             p_queue     NULL = every queue
--             p_metadata  its subscriptions too; else they place the cursors that its next pop makes
--             p_emptying  the deletion in steps that this call ends; queues that it has emptied are not read again
-- Returns:    number of cursors deleted, including those not made yet; number of subscriptions deleted
-- Algorithm:  while its row of log_groups is held, the group gets no new cursor, and no push waits. A new id
--             detaches the group from its work list and totals. Dead letters stay.
-- Tables:     queues, log_catalog (read), log_consumers, consumer_groups_metadata (delete), log_groups (update, delete),
--             log_walks (delete), those of log_recount_v1
-- Locks, in order: the group's queues KEY SHARE and its log_groups FOR UPDATE, both ascending by id; its
--             listed log_consumers FOR UPDATE ascending by partition_id, then the idle ones
drop function if exists queen.group_delete_v1(text, text, boolean);
create or replace function queen.group_delete_v1(p_group text, p_queue text, p_metadata boolean, p_emptying uuid default null,
                                                 out cursors bigint, out subscriptions bigint)
language plpgsql
set plan_cache_mode = force_custom_plan
set work_mem = '64MB'
set jit = off
as $$
declare
    v_queues uuid[];
    v_listed uuid[];
    v_ids uuid[];
    v_queue record;
begin
    v_queues := array(select q.id from queen.queues q
                      where (p_queue is null or q.name = p_queue) and queen.scope_has_v1(q.name)
                        and exists (select from queen.log_groups g where g.queue_id = q.id and g.consumer_group = p_group)
                      order by q.id for key share);
    v_queues := array(select g.queue_id from queen.log_groups g
                      where g.queue_id = any (v_queues) and g.consumer_group = p_group
                      order by g.id for update);
    v_listed := array(select w.partition_id from queen.log_groups g, queen.log_listed_v1(g.queue_id, g.id) as w
                      where g.queue_id = any (v_queues) and g.consumer_group = p_group);
    perform from queen.log_cursors_lock_v1(v_listed, array_fill(p_group, array[cardinality(v_listed)]));
    cursors := 0;
    for v_queue in
        select g.queue_id as id, g.id as group_id, g.cursors_from is not null as follows
        from queen.log_groups g
        where g.queue_id = any (v_queues) and g.consumer_group = p_group and (g.emptying = p_emptying) is not true
    loop
        with gone as (
            delete from queen.log_consumers c using queen.log_catalog k
            where k.queue_id = v_queue.id and c.partition_id = k.id and c.consumer_group = p_group
            returning c.partition_id
        )
        select coalesce(array_agg(g.partition_id), '{}') into v_ids from gone g;
        cursors := cursors + case when v_queue.follows then (select count(*) from queen.log_partition_ids_v1(v_queue.id, null))
                                  else cardinality(v_ids) end;
        delete from queen.log_walks w where w.queue_id = v_queue.id and w.group_id = v_queue.group_id;
        perform queen.log_recount_v1(v_queue.id, v_queue.group_id, v_ids);
    end loop;

    perform queen.await_standby_v1();
    delete from queen.consumer_groups_metadata m where p_metadata and m.consumer_group = p_group and m.queue_id = any (v_queues);
    get diagnostics subscriptions = row_count;
    delete from queen.log_groups g
    where g.queue_id = any (v_queues) and g.consumer_group = p_group
      and not exists (select from queen.consumer_groups_metadata m where m.queue_id = g.queue_id and m.consumer_group = p_group);
    update queen.log_groups g set id = default, cursors_from = null, seeding = false, emptying = null
    where g.queue_id = any (v_queues) and g.consumer_group = p_group;
end
$$;
