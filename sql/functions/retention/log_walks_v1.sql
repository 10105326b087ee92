-- log_walks_v1: one step for each of a few walks: the seeding of a group, or the cleanup of a
-- queue.
--
-- Parameters: p_walks  how many; p_ms  no further step begins after this time
-- Returns:    steps that got any further
-- Tables:     those of log_group_seed_v1 and log_cleanup_step_v1
-- Locks:      those of the same functions
create or replace function queen.log_walks_v1(p_walks int, p_ms int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_until constant timestamptz := clock_timestamp() + p_ms * interval '1 millisecond';
    v_walk queen.log_walks;
    v_steps bigint := 0;
begin
    for v_walk in select * from queen.log_walks w order by random() limit p_walks loop
        if v_walk.group_id > 0 then
            perform queen.log_group_seed_v1(v_walk.group_id);
            continue when exists (
                    select
                    from queen.log_walks w
                    where w.queue_id = v_walk.queue_id
                      and w.group_id = v_walk.group_id
                      and w = v_walk
                );
        else
            continue when not queen.log_cleanup_step_v1(v_walk.queue_id);
        end if;
        v_steps := v_steps + 1;
        exit when clock_timestamp() > c_until;
    end loop;
    return v_steps;
end
$$;
