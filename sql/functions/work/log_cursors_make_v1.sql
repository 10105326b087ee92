-- log_cursors_make_v1: gives a group the cursors that it lacks in some partitions of its queue.
--
-- Parameters: p_listed  false: a finished cursor in a dormant partition stays out of the group's
--                 list. A push that is under way may then not know the group, and only a later
--                 sweep would notice.
--             p_all     raises 40001 if another call holds the cursor that a removed group has
--                 left. Otherwise that partition is only listed, and a pop tries again.
--             p_offset  the offset that the cursors receive first; NULL = where the group starts
-- Returns:    how many were made
-- Algorithm:  no index keeps cursors unique, so the caller must hold the group's row of log_groups.
--             Only a new partition gets cursors without it, before anyone else can see it.
-- Tables:     log_consumers, log_work (insert), log_catalog, log_partitions, those of
--             log_cursor_start_v1 (read), those of jobs_inherit_v1
-- Locks:      those of log_cursors_drop_v1, without waiting; log_catalog KEY SHARE SKIP LOCKED,
--             which passes over partitions that are being deleted
create or replace function queen.log_cursors_make_v1(
    p_group queen.log_groups,
    p_partition_ids uuid[],
    p_listed boolean default true,
    p_all boolean default false,
    p_offset bigint default null
)
returns bigint
language plpgsql
as $$
declare
    c_held constant uuid[] :=
        (queen.log_cursors_drop_v1(
             p_group.queue_id, p_group.consumer_group, p_partition_ids, false)).held;
    v_working uuid[];
    v_idle uuid[];
begin
    if p_all and c_held <> '{}' then
        raise exception 'a cursor of the removed group is still in use' using errcode = '40001';
    end if;
    with lacking as materialized (
        select u.id
        from (select distinct x.id from unnest(p_partition_ids) as x (id)) as u
        left join lateral queen.log_cursor_row_v1(u.id, p_group.consumer_group) as c on true
        where c.place is null
    ), placed as materialized (
        select p.id, p.dormant, p.last_offset,
               case
                   when p_offset is not null then queen.cursor_at_offset_v1(row(p.*), p_offset)
                   else queen.log_cursor_start_v1(
                       row(p.*), p_group.cursors_from, p_group.cursors_epoch)
               end as committed
        from lacking l
        cross join lateral (
            select x.id
            from queen.log_catalog x
            where x.id = l.id
            for key share skip locked
        ) as k
        cross join lateral queen.log_partition_v1(k.id) as p
        where p.queue_id = p_group.queue_id
    ), made as (
        insert into queen.log_consumers (partition_id, consumer_group, committed)
        select p.id, p_group.consumer_group, p.committed
        from placed p
    )
    select array_agg(p.id) filter (where not p.dormant or p.committed < p.last_offset or p_listed),
           array_agg(p.id)
               filter (where p.dormant and p.committed >= p.last_offset and not p_listed)
    into v_working, v_idle
    from placed p;
    perform queen.jobs_inherit_v1(p_group, u.id)
    from unnest(v_working || v_idle) as u (id)
    where queen.job_partition_is_v1(u.id);
    -- The figures of a group that follows every partition include the cursors that it lacks.
    perform queen.log_work_add_v1(
                p_group.queue_id, p_group.id, v_working || c_held,
                p_adds_pending =>
                    p_group.cursors_from is null or p_group.seeding or p_offset is not null),
            queen.log_work_add_v1(p_group.queue_id, 0, v_idle);
    return coalesce(cardinality(v_working || v_idle), 0);
end
$$;
