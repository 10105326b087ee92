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
    -- 1. Lock the group, and read how far its walk has come.
    select *
    into v_group
    from queen.log_groups
    where log_groups.id = p_group_id and log_groups.seeding
    for no key update skip locked;
    if not found then
        return 0;
    end if;
    select *
    into v_walk
    from queen.log_walks
    where log_walks.queue_id = v_group.queue_id and log_walks.group_id = p_group_id;

    -- 2. Take the next page of the catalog. If that is the whole queue, skip step 3.
    select page.ids, page.next_id
    into v_ids, v_walk.next_id
    from queen.log_walk_page_v1(v_group.queue_id, v_walk.next_id, c_step) as page;
    v_walk.passed := v_walk.passed + cardinality(v_ids);
    if v_walk.next_id is null and v_walk.passed = cardinality(v_ids) then
        v_walk.below := 0;
        v_walk.awaited := '{}';
    else
        -- 3. In a larger queue, also look at the partitions that are in use.
        -- 3a. Track the transactions that may not know the group. Whenever that set changes, read
        --     the queue's list again from its newest entry.
        if v_walk.began_at <> statement_timestamp() and v_walk.awaited is distinct from '{}' then
            v_awaited := array(
                select distinct holder.transaction
                from queen.log_work_holders_v1() as holder
                where holder.pid <> pg_backend_pid()
                  and (holder.transaction = any (v_walk.awaited)) is not false
                order by 1
            );
            if v_awaited is distinct from v_walk.awaited then
                v_walk.awaited := v_awaited;
                v_walk.below := 9223372036854775807;
            end if;
        end if;
        -- 3b. Add the next page of the queue's list, which has the group id 0.
        select v_ids || array_agg(listed.partition_id),
               case when count(*) = c_step then min(listed.position) else 0 end
        into v_ids, v_walk.below
        from (
            select log_work.partition_id, log_work.position
            from queen.log_work
            where log_work.queue_id = v_group.queue_id
              and log_work.group_id = 0
              and log_work.position < v_walk.below
              and log_work.position >= (
                  select log_sweeps.floor
                  from queen.log_sweeps
                  order by log_sweeps.generation desc
                  limit 1
              )
            order by log_work.position desc
            limit c_step
        ) as listed;
        -- 3c. Add the latest writes. Drop the dormant partitions that have nothing for the group.
        v_ids := array(
            select partition.id
            from (
                     select unnest(v_ids)
                     union
                     (
                         select log_partitions.id
                         from queen.log_partitions
                         where (log_partitions.queue_id, log_partitions.last_write_at)
                                   > (v_group.queue_id, now() - interval '10 seconds')
                           and log_partitions.queue_id <= v_group.queue_id
                         order by log_partitions.queue_id desc, log_partitions.last_write_at desc
                         limit c_latest
                     )
                 ) as candidate (id),
                 queen.log_partition_v1(candidate.id) as partition
            where not partition.dormant
               or (partition.last_offset >= partition.log_start
                   and (partition.last_created_at >= v_group.cursors_from
                        or partition.epoch >= v_group.cursors_epoch))
        );
    end if;

    -- 4. End the seeding if nothing is left to read or to wait for. Otherwise save the walk.
    if v_walk.next_id is null and v_walk.below = 0 and v_walk.awaited = '{}' then
        delete from queen.log_walks
        where log_walks.queue_id = v_group.queue_id and log_walks.group_id = p_group_id;
        update queen.log_groups
        set seeding = false
        where log_groups.id = p_group_id;
    else
        update queen.log_walks
        set next_id = v_walk.next_id,
            passed = v_walk.passed,
            below = v_walk.below,
            awaited = v_walk.awaited
        where log_walks.queue_id = v_group.queue_id
          and log_walks.group_id = p_group_id
          and log_walks is distinct from v_walk;
    end if;

    -- 5. Make the cursors.
    v_made := queen.log_cursors_make_v1(v_group, v_ids);

    -- 6. Add the partitions that the group's list lacks, except dormant ones. A seek may have made
    --    the cursor, and a push that overlapped the seek did not know the group either.
    perform queen.log_work_add_v1(v_group.queue_id, p_group_id, array_agg(partition.id))
    from unnest(v_ids) as seeded (id), queen.log_partition_v1(seeded.id) as partition
    where not partition.dormant
      and p_group_id <> all (array(
          select log_work.group_id from queen.log_work where log_work.partition_id = partition.id
      ));
    return v_made;
end
$$;
