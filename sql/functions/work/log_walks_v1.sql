-- log_walks_v1: one step for each of a few walks: seeding a group, or counting a queue's partitions again.
--
-- Parameters: p_walks  how many; p_ms  no further step begins after this time
-- Returns:    steps taken
-- Tables:     those of log_group_seed_v1, log_walk_step_v1 and log_settle_v1
-- Locks:      those of log_group_seed_v1; for a count, its log_walks row SKIP LOCKED and those of log_settle_v1
create or replace function queen.log_walks_v1(p_walks int, p_ms int)
returns bigint
language plpgsql
as $$
declare
    c_until constant timestamptz := clock_timestamp() + p_ms * interval '1 millisecond';
    v_walk record;
    v_ids uuid[];
    v_steps bigint := 0;
begin
    for v_walk in select w.queue_id, w.group_id from queen.log_walks w order by random() limit p_walks loop
        if v_walk.group_id > 0 then
            perform from queen.log_groups g where g.id = v_walk.group_id for no key update skip locked;
            continue when not found;
            perform queen.log_group_seed_v1(v_walk.group_id);
        else
            continue when not queen.log_sweep_turn_v1();
            perform from queen.log_walks w where w.queue_id = v_walk.queue_id and w.group_id = 0 for update skip locked;
            continue when not found;
            v_ids := (queen.log_walk_step_v1(v_walk.queue_id, 0, 150)).ids;
            perform queen.log_work_add_v1(v_walk.queue_id, 0, v_ids);
            perform queen.log_settle_v1(v_ids);
        end if;
        v_steps := v_steps + 1;
        exit when clock_timestamp() > c_until;
    end loop;
    return v_steps;
end
$$;
