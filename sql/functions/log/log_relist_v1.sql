-- log_relist_v1: lets searches find a cursor whose rows in log_work are all shelved.
--
-- Returns:    NULL, for the cursor's column `shelved`
-- Algorithm:  it adds a row, because the sweep may hold the shelved ones.
-- Tables:     log_work (insert), log_groups (read)
-- Locks:      that of log_work_hold_v1
create or replace function queen.log_relist_v1(p_partition_id uuid, p_group text)
returns boolean
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    perform queen.log_work_hold_v1();
    insert into queen.log_work (queue_id, group_id, partition_id)
    select w.queue_id, w.group_id, p_partition_id
    from (
        select x.*
        from queen.log_work x
        where x.partition_id = p_partition_id
        offset 0
    ) as w
    where w.group_id = (select g.id from queen.log_group_v1(w.queue_id, p_group) as g)
    group by w.queue_id, w.group_id
    having min(w.shelved_until) > '-infinity';
    return null;
end
$$;
