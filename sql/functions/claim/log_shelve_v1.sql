-- log_shelve_v1: hides held cursors of a group from searches until their holds end
-- (sql/functions/work/README.md).
--
-- Algorithm:  the holds are read again under the locks. A change that committed before is seen, and
--             a later one finds the cursor marked, the partition dormant or the rows shelved, and
--             lists the cursor again.
--             A marked cursor is written again, so that an update which waits for it computes its
--             values again.
-- Tables:     log_work, log_consumers, log_partitions (update), those of log_pop_state_v1 and
--             log_work_renew_v1
-- Locks, in order: that of log_sweep_turn_v1; queues FOR SHARE, quiet log_partitions and
--             log_consumers FOR NO KEY UPDATE, all SKIP LOCKED: never waits
create or replace function queen.log_shelve_v1(p_partition_ids uuid[], p_group text)
returns void
language plpgsql
as $$
declare
    v_now constant timestamptz := clock_timestamp();
    v_quiet uuid[];
    v_ids uuid[];
begin
    if not queen.log_sweep_turn_v1() then
        return;
    end if;
    select array_agg(p.id) filter (where queen.log_is_quiet_v1(p.last_write_at)),
           array_agg(p.id) filter (where not queen.log_is_quiet_v1(p.last_write_at))
    into v_quiet, v_ids
    from unnest(p_partition_ids) as u (id)
    cross join lateral queen.log_partition_v1(u.id) as p
    cross join lateral (
        select from queen.queues q where q.id = p.queue_id for share skip locked
    ) as locked;

    v_quiet := queen.log_partitions_lock_v1(v_quiet, false);
    perform queen.log_work_renew_v1(v_quiet, 0);
    update queen.log_partitions p
    set dormant = true
    where p.ctid = any (array(
                  select r.place
                  from unnest(v_quiet) as u (id), queen.log_partition_row_v1(u.id) as r
              ))
      and not p.dormant;

    v_ids := array(
        select u.id
        from unnest(v_ids || v_quiet) as u (id)
        cross join lateral queen.log_cursor_row_v1(u.id, p_group) as r
        cross join lateral (
            select
            from queen.log_consumers c
            where c.ctid = r.place
            for no key update skip locked
        ) as locked
    );
    update queen.log_consumers c
    set shelved = true
    where c.ctid = any (array(
                  select r.place
                  from unnest(v_ids) as u (id), queen.log_cursor_row_v1(u.id, p_group) as r
              ));

    update queen.log_work w
    set shelved_until = s.claimable_at
    from unnest(v_ids) as u (id)
    cross join lateral queen.log_queue_of_v1(u.id) as q
    cross join lateral queen.log_group_v1(q.id, p_group) as g
    cross join lateral (
        select x.claimable_at, x.shelve_after
        from queen.log_pop_state_v1(row(q.*), u.id, p_group, v_now) as x
        offset 0
    ) as s
    cross join lateral (
        select x.ctid as place, x.group_id
        from queen.log_work x
        where x.partition_id = u.id
        offset 0
    ) as l
    where w.ctid = l.place and l.group_id = g.id and s.claimable_at > s.shelve_after;
end
$$;
