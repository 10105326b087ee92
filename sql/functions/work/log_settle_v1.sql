-- log_settle_v1: removes finished rows of some partitions from log_work, and puts to rest those
-- that have no other.
--
-- Returns:    rows removed; 0 also if another call has the turn
-- Algorithm:  the rows are chosen again under the partition's lock. A push that committed before it
--             is seen, and a later one finds the partition dormant and lists it again. A push that
--             overlapped a registration missed the new group, so that group is listed first, and a
--             registration under way is not passed.
-- Tables:     log_work (delete), log_partitions (update), those of log_work_finished_v1 and
--             log_totals_count_v1
-- Locks, in order: that of log_sweep_turn_v1; queues FOR SHARE and log_partitions FOR NO KEY
--             UPDATE, both SKIP LOCKED; their log_catalog rows
create or replace function queen.log_settle_v1(p_partition_ids uuid[])
returns bigint
language plpgsql
as $$
declare
    v_ids uuid[];
    v_deleted uuid[];
    v_resting uuid[];
    v_dead bigint[];
    v_removed bigint;
begin
    if not queen.log_sweep_turn_v1() then
        return 0;
    end if;
    with finished as materialized (
        select distinct f.partition_id as id, f.queue_id
        from queen.log_work_finished_v1(p_partition_ids) as f
    )
    select array(
               select f.id
               from finished f
               where f.queue_id = any (array(
                             select q.id
                             from queen.queues q
                             where q.id = any (array(select x.queue_id from finished x))
                             for share skip locked
                         ))
           ),
           array(select f.id from finished f where f.queue_id is null)
    into v_ids, v_deleted;
    v_ids := queen.log_partitions_lock_v1(v_ids, false) || v_deleted;
    if v_ids = '{}' then
        return 0;
    end if;
    perform queen.log_work_renew_v1(v_ids, 0);

    with removed as (
        delete from queen.log_work w
        where w.ctid = any (array(select f.place from queen.log_work_finished_v1(v_ids) as f))
        returning w.partition_id, w.group_id, w.dead
    )
    select coalesce(sum(r.rows), 0),
           array_agg(r.partition_id) filter (where r.rests),
           array_agg(r.dead) filter (where r.rests)
    into v_removed, v_resting, v_dead
    from (
        select x.partition_id,
               count(*) as rows,
               bool_or(x.group_id = 0) as rests,
               sum(x.dead) as dead
        from removed x
        group by x.partition_id
    ) as r;

    update queen.log_partitions p
    set dormant = true
    where p.ctid = any (array(
                  select r.place from unnest(v_ids) as u (id), queen.log_partition_row_v1(u.id) as r
              ))
      and not p.dormant;
    perform queen.log_totals_count_v1(v_resting, v_dead);
    return v_removed;
end
$$;
