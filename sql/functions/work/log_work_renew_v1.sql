-- log_work_renew_v1: tidies the rows that some partitions keep in log_work.
--
-- Parameters: p_before  rows below this position get a new one, so that the floor can rise
-- Returns:    how many repeated rows were merged
-- Algorithm:  a partition that is not dormant must be listed for every group. A push that overlaps
--             a registration misses the new group, which gets its row here.
-- Tables:     log_work (delete, insert), log_partitions, log_groups (read)
-- Locks:      that of log_work_hold_v1; the caller has the turn (log_sweep_turn_v1)
create or replace function queen.log_work_renew_v1(p_partition_ids uuid[], p_before bigint)
returns bigint
language plpgsql
as $$
declare
    v_merged bigint;
begin
    perform queen.log_work_hold_v1();
    with lists as materialized (
        select u.id, l.*
        from unnest(p_partition_ids) as u (id)
        cross join lateral (
            select t.queue_id, t.group_id,
                   array_agg(t.place) as places,
                   count(t.place) as rows,
                   sum(t.dead) as dead,
                   coalesce(min(t.shelved_until), '-infinity') as shelved_until
            from (
                select w.queue_id, w.group_id, w.ctid as place, w.position, w.dead, w.shelved_until
                from queen.log_work w
                where w.partition_id = u.id
                union all
                select g.queue_id, g.id, null, null, 0, null
                from queen.log_partition_v1(u.id) as p, queen.log_groups g
                where not p.dormant and g.queue_id = p.queue_id
            ) as t
            group by t.queue_id, t.group_id
            having count(t.place) <> 1 or min(t.position) < p_before
        ) as l
    ), removed as (
        delete from queen.log_work w
        where w.ctid = any (array(select unnest(l.places) from lists l))
    ), added as (
        insert into queen.log_work (queue_id, group_id, partition_id, dead, shelved_until)
        select l.queue_id, l.group_id, l.id, l.dead, l.shelved_until
        from lists l
    )
    select coalesce(sum(greatest(l.rows - 1, 0)), 0)
    into v_merged
    from lists l;
    return v_merged;
end
$$;
