-- log_group_seed_v1: one bounded step of finding the partitions in which a new group has something to read.
--
-- Returns:    number of cursors made; 0 also if another call holds the group
-- Algorithm:  the steps go through the queue by name. Each also takes the latest writes, so that a new message
--             does not wait for its turn. A queue that needs only one step gets all its cursors.
-- Tables:     log_groups (update), log_walks (update, delete), log_catalog, log_partitions (read), those of log_cursors_make_v1
-- Locks:      the log_groups row FOR NO KEY UPDATE SKIP LOCKED: never waits
create or replace function queen.log_group_seed_v1(p_group_id bigint)
returns bigint
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan
set jit = off
as $$
declare
    c_latest constant int := 100;
    v_group queen.log_groups;
    v_ids uuid[];
    v_step record;
begin
    select * into v_group from queen.log_groups g where g.id = p_group_id and g.seeding for no key update skip locked;
    if not found then
        return 0;
    end if;
    select * into v_step from queen.log_walk_step_v1(v_group.queue_id, p_group_id, queen.log_seed_step_v1());
    v_ids := v_step.ids;
    if not (v_step.first and v_step.last) then
        v_ids := array(
            select p.id from unnest(v_ids) as u (id), queen.log_partition_v1(u.id) as p
            where not p.dormant or (p.last_created_at >= v_group.cursors_from and p.last_offset >= p.log_start)
            union all
            (select p.id from queen.log_partitions p
             where (p.queue_id, p.last_write_at) > (v_group.queue_id, now() - interval '10 seconds')
               and p.queue_id <= v_group.queue_id
             order by p.queue_id desc, p.last_write_at desc limit c_latest));
    end if;
    update queen.log_groups g set seeding = false where g.id = p_group_id and v_step.last;
    return queen.log_cursors_make_v1(v_group, v_ids);
end
$$;
