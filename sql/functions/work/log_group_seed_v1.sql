-- log_group_seed_v1: one bounded step of finding the partitions in which a new group has something
-- to read.
--
-- Returns:    number of cursors made; 0 also if another call holds the group
-- Algorithm:  a queue that needs only one step gets all its cursors. In a larger one, each step
--             takes a page of the catalog, a page of the queue's list, newest first, and the latest
--             writes, which should not wait for their turn.
--             A push that overlaps the registration lists its partition for the queue, but not for
--             the group. So the first step after the registration notes the transactions that are
--             listing something. Whenever one of them has ended, the queue's list is read again,
--             and the seeding outlasts them all.
-- Tables:     log_groups (update), log_walks (update, delete), log_catalog, log_partitions (read),
--             log_work (read, insert), those of log_cursors_make_v1
-- Locks:      the log_groups row FOR NO KEY UPDATE SKIP LOCKED, and those of log_cursors_make_v1:
--             never waits
create or replace function queen.log_group_seed_v1(p_group_id bigint)
returns bigint
language plpgsql
as $$
declare
    c_latest constant int := 100;
    c_step constant int := queen.log_seed_step_v1();
    v_group queen.log_groups;
    v_walk queen.log_walks;
    v_ids uuid[];
    v_awaited text[];
    v_made bigint;
begin
    select *
    into v_group
    from queen.log_groups g
    where g.id = p_group_id and g.seeding
    for no key update skip locked;
    if not found then
        return 0;
    end if;
    select *
    into v_walk
    from queen.log_walks w
    where w.queue_id = v_group.queue_id and w.group_id = p_group_id;
    select p.ids, p.next_id
    into v_ids, v_walk.next_id
    from queen.log_walk_page_v1(v_group.queue_id, v_walk.next_id, c_step) as p;
    v_walk.passed := v_walk.passed + cardinality(v_ids);
    if v_walk.next_id is null and v_walk.passed = cardinality(v_ids) then
        v_walk.below := 0;
        v_walk.awaited := '{}';
    else
        if v_walk.began_at <> statement_timestamp() and v_walk.awaited is distinct from '{}' then
            v_awaited := array(
                select distinct h.transaction
                from queen.log_work_holders_v1() as h
                where h.pid <> pg_backend_pid()
                  and (h.transaction = any (v_walk.awaited)) is not false
                order by 1
            );
            if v_awaited is distinct from v_walk.awaited then
                v_walk.awaited := v_awaited;
                v_walk.below := 9223372036854775807;
            end if;
        end if;
        select v_ids || array_agg(l.partition_id),
               case when count(*) = c_step then min(l.position) else 0 end
        into v_ids, v_walk.below
        from (
            select w.partition_id, w.position
            from queen.log_work w
            where w.queue_id = v_group.queue_id
              and w.group_id = 0
              and w.position < v_walk.below
              and w.position >= (
                  select s.floor from queen.log_sweeps s order by s.generation desc limit 1
              )
            order by w.position desc
            limit c_step
        ) as l;
        v_ids := array(
            select p.id
            from (
                     select unnest(v_ids)
                     union
                     (
                         select x.id
                         from queen.log_partitions x
                         where (x.queue_id, x.last_write_at)
                                   > (v_group.queue_id, now() - interval '10 seconds')
                           and x.queue_id <= v_group.queue_id
                         order by x.queue_id desc, x.last_write_at desc
                         limit c_latest
                     )
                 ) as u (id),
                 queen.log_partition_v1(u.id) as p
            where not p.dormant
              or (p.last_offset >= p.log_start
                  and (p.last_created_at >= v_group.cursors_from
                       or p.epoch >= v_group.cursors_epoch))
        );
    end if;

    if v_walk.next_id is null and v_walk.below = 0 and v_walk.awaited = '{}' then
        delete from queen.log_walks w
        where w.queue_id = v_group.queue_id and w.group_id = p_group_id;
        update queen.log_groups g
        set seeding = false
        where g.id = p_group_id;
    else
        update queen.log_walks w
        set next_id = v_walk.next_id,
            passed = v_walk.passed,
            below = v_walk.below,
            awaited = v_walk.awaited
        where w.queue_id = v_group.queue_id
          and w.group_id = p_group_id
          and w is distinct from v_walk;
    end if;
    v_made := queen.log_cursors_make_v1(v_group, v_ids);
    -- A seek may have made the cursor, and a push that overlapped the seek did not know the group
    -- either.
    perform queen.log_work_add_v1(v_group.queue_id, p_group_id, array_agg(p.id))
    from unnest(v_ids) as u (id), queen.log_partition_v1(u.id) as p
    where not p.dormant
      and p_group_id <> all (array(
              select w.group_id from queen.log_work w where w.partition_id = p.id
          ));
    return v_made;
end
$$;
