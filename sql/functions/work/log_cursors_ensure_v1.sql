-- log_cursors_ensure_v1: makes the cursors that a call is about to use, where they exist only by
-- the subscription.
--
-- Parameters: p_partition_ids, p_groups  aligned
--             p_always  also for a group whose cursors were deleted
-- Tables:     those of log_cursors_make_v1
-- Locks:      if a cursor is missing, log_groups FOR NO KEY UPDATE ascending by id; the caller
--             holds no partition or cursor
create or replace function queen.log_cursors_ensure_v1(
    p_partition_ids uuid[], p_groups text[], p_always boolean default false
)
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_missing record;
    v_group queen.log_groups;
begin
    for v_missing in
        select g.queue_id, g.consumer_group, array_agg(u.id) as ids
        from unnest(p_partition_ids, p_groups) as u (id, name)
        left join lateral queen.log_cursor_v1(u.id, u.name) as c on true
        cross join lateral queen.log_catalog_v1(u.id) as k
        cross join lateral queen.log_group_v1(k.queue_id, u.name) as g
        where (c.epoch >= g.id) is not true and (p_always or g.cursors_from is not null)
        group by g.id, g.queue_id, g.consumer_group
        order by g.id
    loop
        select *
        into v_group
        from queen.log_groups g
        where g.queue_id = v_missing.queue_id and g.consumer_group = v_missing.consumer_group
        for no key update;
        perform queen.log_cursors_make_v1(v_group, v_missing.ids, p_all => true)
        where p_always or v_group.cursors_from is not null;
    end loop;
end
$$;
