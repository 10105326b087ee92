-- log_cleanup_step_v1: one bounded step of a queue's cleanup: it deletes cleared messages and the
-- cursors of removed groups, and counts the partitions again.
--
-- Returns:    whether it got any further
-- Algorithm:  the walk stays on its page until nothing is left there. A round ends the removals and
--             the clear that came before it.
-- Tables:     queues (update), log_walks (insert, update, delete), log_consumers (read),
--             those of log_clear_v1, log_cursors_drop_v1 and log_settle_v1
-- Locks, in order: that of log_sweep_turn_v1; the queue FOR NO KEY UPDATE SKIP LOCKED, which covers
--             its log_walks row; to clear, log_partitions FOR NO KEY UPDATE ascending by id and
--             those of log_clear_v1, waiting at most 1 s for each; those of log_cursors_drop_v1 and
--             log_settle_v1, which never wait
create or replace function queen.log_cleanup_step_v1(p_queue_id uuid)
returns boolean
language plpgsql
set lock_timeout = '1s'
as $$
declare
    c_step constant int := 150;
    v_queue queen.queues;
    v_walk queen.log_walks;
    v_page record;
    v_ids uuid[];
    v_finished boolean;
begin
    if not queen.log_sweep_turn_v1() then
        return false;
    end if;
    select *
    into v_queue
    from queen.queues q
    where q.id = p_queue_id
    for no key update skip locked;
    select p.*
    into v_page
    from queen.log_walks w, queen.log_walk_page_v1(w.queue_id, w.next_id, c_step) as p
    where w.queue_id = v_queue.id and w.group_id = 0;
    if not found then
        return false;
    end if;
    if v_queue.cleared_before is not null then
        v_ids := queen.log_partitions_lock_v1(
            array(
                select u.id
                from unnest(v_page.ids) as u (id)
                where queen.log_cleared_upto_v1(u.id) is not null
            ),
            true);
        if (queen.log_clear_v1(v_ids, false, c_step)).unfinished <> '{}' then
            return true;
        end if;
    end if;
    select bool_and(d.held = '{}') is not false
    into v_finished
    from (
             select c.consumer_group, array_agg(distinct c.partition_id)
             from unnest(v_page.ids) as u (id)
             cross join lateral (
                 select x.partition_id, x.consumer_group
                 from queen.log_consumers x
                 where x.partition_id = u.id
                 offset 0
             ) as c
             where v_queue.removed_groups <> '{}'
               and c.consumer_group = any (v_queue.removed_groups)
             group by c.consumer_group
         ) as g (name, ids),
         queen.log_cursors_drop_v1(p_queue_id, g.name, g.ids, false) as d;
    if not v_finished then
        return false;
    end if;
    perform queen.log_work_add_v1(p_queue_id, 0, v_page.ids);
    perform queen.log_settle_v1(v_page.ids);
    if v_page.next_id is null then
        delete from queen.log_walks w
        where w.queue_id = p_queue_id and w.group_id = 0
        returning *
        into v_walk;
        update queen.queues q
        set removed_groups = array(
                select unnest(q.removed_groups)
                intersect
                select unnest(v_walk.late_groups)
                order by 1
            ),
            cleared_before = case when v_walk.late_clear then q.cleared_before end
        where q.id = p_queue_id;
        insert into queen.log_walks (queue_id, group_id)
        select p_queue_id, 0
        where v_walk.late_clear or v_walk.late_groups <> '{}';
    else
        update queen.log_walks w
        set next_id = v_page.next_id, passed = w.passed + c_step
        where w.queue_id = p_queue_id and w.group_id = 0;
    end if;
    return true;
end
$$;
