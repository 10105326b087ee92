-- group_delete_v2: one step of deleting a group. Unless it has a large queue, the first step is the last.
--
-- Parameters: p_group, p_queue, p_metadata  as for group_delete_v1, which is the last step
--             p_from  '', or `next` of the step before
--             p_step  partitions of a step; a queue with more is large
-- Returns:    as group_delete_v1, for this step; next  NULL = done
--             skipped, redelivered  as group_delete_effect_v1, for this step
-- Algorithm:  a step unsubscribes the group from a large queue and deletes the cursors of some partitions. The others
--             keep their cursors and their work, so an interrupted deletion skips no message.
--             The last step reads a large queue again only if a cursor was locked or made meanwhile.
-- Tables:     queues, log_catalog (read), log_groups (update), log_consumers (delete), those of log_recount_v1
-- Locks, in order: the queue KEY SHARE, the group FOR UPDATE, its log_consumers SKIP LOCKED; or those of group_delete_v1
drop function if exists queen.group_delete_v2(text, text, boolean, text, int);
create function queen.group_delete_v2(p_group text, p_queue text, p_metadata boolean, p_from text, p_step int,
                                      out cursors bigint, out subscriptions bigint, out next text,
                                      out skipped bigint, out redelivered bigint)
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set enable_hashjoin = off
set enable_mergejoin = off
set enable_memoize = off
set jit = off
as $$
declare
    -- The id of the group's row, the next partition (null after the last), its earlier cursors_from, and a name for this deletion.
    c_from constant jsonb := coalesce(nullif(p_from, ''), '[0]');
    c_emptying constant uuid := coalesce((c_from ->> 3)::uuid, gen_random_uuid());
    v_name text := c_from ->> 1;
    v_cursors_from timestamptz := c_from ->> 2;
    v_group queen.log_groups;
    v_ids uuid[];
    v_gone uuid[];
    v_locked boolean;
begin
    select g.* into v_group
    from (select x.* from queen.log_groups x join queen.queues q on q.id = x.queue_id
          where x.consumer_group = p_group and (p_queue is null or q.name = p_queue) and queen.scope_has_v1(q.name)
            and x.id >= (c_from ->> 0)::bigint + (v_name is null)::int
          order by x.id) as g
    where exists (select from queen.log_catalog_page_v1(g.queue_id, '', p_step + 1) offset p_step)
    order by g.id limit 1;
    if not found then
        select coalesce(sum(e.skipped), 0), coalesce(sum(e.redelivered), 0) into skipped, redelivered
        from queen.log_groups g
        join queen.queues q on q.id = g.queue_id
        left join queen.consumer_groups_metadata m using (queue_id, consumer_group)
        cross join lateral (select array(select k.id from queen.log_catalog_page_v1(q.id, '', p_step + 1) as k) as ids offset 0) as k
        cross join lateral queen.group_delete_effect_v1(g, case when cardinality(k.ids) <= p_step then k.ids end,
                                                        queen.group_restart_v1(m, p_metadata)) as e
        where g.consumer_group = p_group and (p_queue is null or q.name = p_queue) and queen.scope_has_v1(q.name);
        select d.cursors, d.subscriptions into cursors, subscriptions from queen.group_delete_v1(p_group, p_queue, p_metadata, c_emptying) as d;
        return;
    end if;

    perform from queen.queues q where q.id = v_group.queue_id for key share;
    perform from queen.log_groups g where g.id = v_group.id for update;
    if v_group.id <> (c_from ->> 0)::bigint then
        v_name := '';
        v_cursors_from := v_group.cursors_from;
        update queen.log_groups g set emptying = c_emptying where g.id = v_group.id;
    end if;
    update queen.log_groups g set cursors_from = null, seeding = false where g.id = v_group.id and g.cursors_from is not null;
    delete from queen.log_walks w where w.queue_id = v_group.queue_id and w.group_id = v_group.id;
    select array_agg(k.id) filter (where k.place <= p_step), min(k.name) filter (where k.place > p_step) into v_ids, v_name
    from queen.log_catalog_page_v1(v_group.queue_id, v_name, p_step + 1) with ordinality as k (id, name, place);
    v_group.cursors_from := v_cursors_from;
    select e.skipped, e.redelivered into skipped, redelivered
    from queen.group_delete_effect_v1(v_group, v_ids, queen.group_restart_v1(
        (select m from queen.consumer_groups_metadata m where m.queue_id = v_group.queue_id and m.consumer_group = p_group),
        p_metadata)) as e;
    with present as materialized (
        select r.place from unnest(v_ids) as u (id) cross join lateral queen.log_cursor_row_v1(u.id, p_group) as r
    ), gone as (
        delete from queen.log_consumers c
        where c.ctid = any (array(select l.place from present f
                                  cross join lateral (select x.ctid as place from queen.log_consumers x
                                                      where x.ctid = f.place for update skip locked) as l))
        returning c.partition_id
    )
    select coalesce(array_agg(g.partition_id), '{}'), count(*) < (select count(*) from present) into v_gone, v_locked from gone g;
    update queen.log_groups g set emptying = null where g.id = v_group.id and v_locked;
    perform queen.log_recount_v1(v_group.queue_id, v_group.id, v_gone);
    cursors := coalesce(cardinality(case when v_cursors_from is not null then v_ids else v_gone end), 0);
    subscriptions := 0;
    next := jsonb_build_array(v_group.id, v_name, v_cursors_from, c_emptying);
end
$$;
