-- feed_resume_v1: raises a feed's positions to the clock in microseconds, if the database may have
-- lost commits since its last step. Call it before giving a position.
--
-- Returns:    the state afterwards; NULL = the tenant has no feed
-- Algorithm:  giving a position takes over a microsecond, so the clock is above all lost ones.
-- Tables:     feed_states (update), feed_gaps (insert)
-- Locks:      none; the caller holds the feed's turn
create or replace function queen.feed_resume_v1(p_tenant uuid)
returns queen.feed_states
language plpgsql
as $$
declare
    c_server constant jsonb := queen.feed_server_v1();
    c_clock constant bigint := extract(epoch from clock_timestamp()) * 1000000;
    v_state queen.feed_states;
begin
    select * into v_state from queen.feed_state_v1(p_tenant);
    if not found or v_state.server = c_server then
        return v_state;
    end if;
    insert into queen.feed_gaps (tenant, after_position, after_ts, before_position)
    select p_tenant, v_state.last_position, v_state.resolved_at, c_clock
    where c_clock > v_state.last_position;
    update queen.feed_states stored
    set generation = stored.generation + 1,
        server = c_server,
        cuts_from = null, -- another server has other transaction ids
        last_position = greatest(stored.last_position, c_clock)
    where stored.tenant = p_tenant and stored.generation = v_state.generation
    returning *
    into v_state;
    return v_state;
end
$$;
