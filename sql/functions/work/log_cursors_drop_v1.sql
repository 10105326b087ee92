-- log_cursors_drop_v1: deletes the cursors that a removed group has left in some partitions of a
-- queue.
--
-- Parameters: p_partition_ids  those of other queues are passed over
--             p_wait  false: passes over those that another call holds or has just changed
-- Returns:    the partitions in which one was deleted, and those in which one is left
-- Tables:     log_consumers (delete), log_groups, log_catalog (read)
-- Locks:      those log_consumers rows FOR UPDATE ascending by partition_id
create or replace function queen.log_cursors_drop_v1(
    p_queue_id uuid,
    p_group text,
    p_partition_ids uuid[],
    p_wait boolean,
    out dropped uuid[],
    out held uuid[]
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    -- Each statement reads the group's id with the cursors, because the group may come back at any
    -- time.
    held := array(
        select distinct c.partition_id
        from unnest(p_partition_ids) as u (id), queen.log_cursor_v1(u.id, p_group) as c
        where (c.epoch >= (select queen.log_group_id_v1(p_queue_id, p_group))) is not true
          and (select k.queue_id from queen.log_catalog_v1(c.partition_id) as k) = p_queue_id
    );
    dropped := '{}';
    if held = '{}' then
        return;
    end if;
    if p_wait then
        perform from queen.log_cursors_lock_v1(held, array_fill(p_group, array[cardinality(held)]));
    end if;
    with gone as (
        delete from queen.log_consumers c
        where c.ctid = any (array(
                      select l.place
                      from unnest(held) as u (id)
                      cross join lateral queen.log_cursor_row_v1(u.id, p_group) as r
                      cross join lateral (
                          select x.ctid as place
                          from queen.log_consumers x
                          where x.ctid = r.place
                            and (x.epoch
                                     >= (
                                         select queen.log_group_id_v1(p_queue_id, p_group)
                                     )) is not true
                          for update skip locked
                      ) as l
                  ))
        returning c.partition_id
    )
    select array(select * from gone), array(select unnest(held) except select * from gone)
    into dropped, held;
end
$$;
