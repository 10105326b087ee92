-- feeds_step_v1: takes a step of the feed that has waited longest for one, among those that are
-- behind or have had none for p_seconds.
--
-- Parameters: p_rows  as for feed_step_v1
-- Returns:    1; 0 if no feed is due, or others have the turns
-- Tables:     feeds, feed_states (read), those of feed_step_v1
-- Locks:      those of feed_step_v1, never waiting
create or replace function queen.feeds_step_v1(p_rows int, p_seconds int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    v_tenant uuid;
begin
    for v_tenant in
        select feeds.tenant
        from queen.feeds, queen.feed_state_v1(feeds.tenant) as state
        where queen.feed_is_behind_v1(row(state.*))
           or state.stepped_at not between c_now - make_interval(secs => p_seconds) and c_now
        order by state.stepped_at
    loop
        continue when not queen.feed_turn_v1(v_tenant, p_waits => false);
        continue when not exists (select from queen.feeds where feeds.tenant = v_tenant);
        perform queen.feed_step_v1(v_tenant, p_rows);
        return 1;
    end loop;
    return 0;
end
$$;
