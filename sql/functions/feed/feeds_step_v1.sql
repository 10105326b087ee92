-- feeds_step_v1: takes a step of each feed that is behind, or has had none for five seconds.
--
-- Parameters: p_rows  as for feed_step_v1; 0 = no step is taken
--             p_ms    no further step begins after this time
-- Returns:    steps taken
-- Algorithm:  the feeds that have waited longest go first. While no tenant writes, none is due.
-- Tables:     feeds, feed_states, log_partitions (read), those of feed_step_v1
-- Locks:      those of feed_step_v1, never waiting
create or replace function queen.feeds_step_v1(p_rows int, p_ms int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    v_tenant uuid;
    v_steps bigint := 0;
begin
    for v_tenant in
        select feeds.tenant
        from queen.feeds, queen.feed_state_v1(feeds.tenant) as state
        where queen.feed_is_behind_v1(row(state.*))
           or (state.stepped_at not between c_now - interval '5 seconds' and c_now
               and state.written_from - interval '1 second' <= (
                   select max(part.last_write_at)
                   from queen.log_partitions part
                   where part.queue_id <> '00000000-0000-0000-0000-000000000000'
               ))
        order by state.stepped_at
    loop
        exit when p_rows = 0;
        continue when not queen.feed_turn_v1(v_tenant, p_waits => false);
        continue when not exists (select from queen.feeds where feeds.tenant = v_tenant);
        perform queen.feed_step_v1(v_tenant, p_rows);
        v_steps := v_steps + 1;
        exit when clock_timestamp() > c_now + p_ms * interval '1 millisecond';
    end loop;
    return v_steps;
end
$$;
