-- log_pop_charge_v1: records served messages against the rateLimit of their queues.
--
-- Parameters: p_partition_ids, p_groups, p_takes  the served rows, aligned; a take below 1 has delivered nothing
-- Returns:    true
-- Algorithm:  deliveries in the same sixtieth of the window share an entry, which keeps the row small. It gets the time of
--             the last, so no message leaves the window early.
-- Tables:     queues, log_partitions (read), group_usage (insert, update)
-- Locks:      those of group_usage_lock_v1, which log_pop_admit_v1 has taken unless the limit was set since
create or replace function queen.log_pop_charge_v1(p_partition_ids uuid[], p_groups text[], p_takes int[])
returns boolean
language plpgsql
as $$
declare
    c_entries constant int := 60;
    v_now constant timestamptz := clock_timestamp();
    v_group record;
    v_usage queen.group_usage;
begin
    for v_group in
        select p.queue_id, u.name, q.span, sum(u.take)::int as messages
        from unnest(p_partition_ids, p_groups, p_takes) as u (id, name, take)
        cross join lateral queen.log_partition_v1(u.id) as p
        cross join lateral (select queen.rate_window_v1(x) as span from queen.queues x where x.id = p.queue_id limit 1) as q
        where u.take > 0 and q.span is not null
        group by p.queue_id, u.name, q.span
    loop
        continue when not queen.group_usage_lock_v1(v_group.queue_id, v_group.name);
        v_usage := queen.group_usage_v1(v_group.queue_id, v_group.name);
        select array_agg(e.at order by e.at), array_agg(e.messages order by e.at) into v_usage.spent_at, v_usage.spent
        from (select max(s.at) as at, sum(s.messages)::int as messages
              from unnest(v_usage.spent_at || v_now, v_usage.spent || v_group.messages) as s (at, messages)
              where s.at + v_group.span > v_now
              group by date_bin(v_group.span / c_entries, s.at, 'epoch')) as e;
        perform queen.group_usage_put_v1(v_usage);
    end loop;
    return true;
end
$$;
