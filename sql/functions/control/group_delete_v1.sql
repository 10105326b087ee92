-- group_delete_v1: forgets a group, on one queue or everywhere. Its next pop is a first contact.
--
-- Parameters: p_group
--             p_queue     NULL = every queue
--             p_metadata  its subscriptions too; else they place the cursors that its next pop makes
-- Returns:    number of cursors deleted, number of subscriptions deleted
-- Algorithm:  while its row of log_groups is held, the group gets no new cursor, and no push waits. A new id
--             detaches the group from its work list and totals. Dead letters stay.
-- Tables:     queues, log_catalog (read), log_consumers, consumer_groups_metadata (delete), log_groups (update, delete),
--             log_work (insert)
-- Locks, in order: the group's queues KEY SHARE and its log_groups FOR UPDATE, both ascending by id; its
--             log_consumers FOR UPDATE ascending by partition_id
create or replace function queen.group_delete_v1(p_group text, p_queue text, p_metadata boolean,
                                                 out cursors bigint, out subscriptions bigint)
language plpgsql
set jit = off
as $$
declare
    v_queues uuid[];
    v_partitions uuid[];
    v_gone record;
begin
    v_queues := array(select q.id from queen.queues q
                      where (p_queue is null or q.name = p_queue) and queen.scope_has_v1(q.name)
                        and exists (select from queen.log_groups g where g.queue_id = q.id and g.consumer_group = p_group)
                      order by q.id for key share);
    v_queues := array(select g.queue_id from queen.log_groups g
                      where g.queue_id = any (v_queues) and g.consumer_group = p_group
                      order by g.id for update);
    v_partitions := array(select k.id from unnest(v_queues) as q (id), queen.log_partition_ids_v1(q.id, null) as k);
    v_partitions := array(select c.partition_id from queen.log_consumers c
                          where c.partition_id = any (v_partitions) and c.consumer_group = p_group
                          order by c.partition_id for update);
    delete from queen.log_consumers c where c.partition_id = any (v_partitions) and c.consumer_group = p_group;
    get diagnostics cursors = row_count;
    for v_gone in
        select k.queue_id, array_agg(k.id) as ids from unnest(v_partitions) as u (id), queen.log_catalog_v1(u.id) as k
        group by k.queue_id
    loop
        perform queen.log_work_add_v1(v_gone.queue_id, 0, v_gone.ids);
    end loop;

    perform queen.await_standby_v1();
    delete from queen.consumer_groups_metadata m where p_metadata and m.consumer_group = p_group and m.queue_id = any (v_queues);
    get diagnostics subscriptions = row_count;
    delete from queen.log_groups g
    where g.queue_id = any (v_queues) and g.consumer_group = p_group
      and not exists (select from queen.consumer_groups_metadata m where m.queue_id = g.queue_id and m.consumer_group = p_group);
    update queen.log_groups g set id = default, cursors_from = null, seed_after = null
    where g.queue_id = any (v_queues) and g.consumer_group = p_group;
end
$$;
