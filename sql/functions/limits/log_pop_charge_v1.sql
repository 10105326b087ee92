-- log_pop_charge_v1: records served messages against the rateLimit of their groups.
--
-- Parameters: p_partition_ids, p_groups, p_takes  the served rows, aligned; a take below 1 has
--                 delivered nothing
-- Returns:    true
-- Tables:     queues, log_partitions (read), group_usage (insert, update)
-- Locks:      those of group_usage_lock_v1, which log_pop_admit_v1 has taken unless the limit was
--             set since
create or replace function queen.log_pop_charge_v1(
    p_partition_ids uuid[], p_groups text[], p_takes int[]
)
returns boolean
language plpgsql
as $$
declare
    v_group record;
begin
    for v_group in
        select (array_agg(q))[1] as queue, u.name, sum(u.take)::int as messages
        from unnest(p_partition_ids, p_groups, p_takes) as u (id, name, take)
        cross join lateral queen.log_partition_v1(u.id) as p
        cross join lateral (select x from queen.queues x where x.id = p.queue_id limit 1) as k (q)
        where u.take > 0 and queen.rate_window_v1(q, u.name) is not null
        group by p.queue_id, u.name
    loop
        continue when not queen.group_usage_lock_v1((v_group.queue).id, v_group.name);
        perform queen.group_charge_v1(
            v_group.queue,
            queen.group_usage_v1((v_group.queue).id, v_group.name),
            null, v_group.messages);
    end loop;
    return true;
end
$$;
