-- feed_look_v1: how far a read may go in a tenant's feed. It takes a step if that is needed.
--
-- Parameters: p_has_room  false: the disk is short, so no history is numbered
-- Returns:    as feed_step_v1
-- Algorithm:  only a read that would miss a push, a loss or a gap waits for the turn. A feed that
--             is behind promises no push, and one without news needs a step only for its
--             resolved_at.
--             One snapshot has the state and the segments, because another step may commit.
-- Tables:     those of feed_step_v1
-- Locks:      those of feed_step_v1
create or replace function queen.feed_look_v1(
    p_tenant uuid, p_has_room boolean,
    out last_position bigint, out resolved_at timestamptz, out is_behind boolean
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_seen record;
    v_steps boolean;
begin
    select state.last_position, state.resolved_at,
           queen.feed_is_behind_v1(row(state.*)) as is_behind,
           queen.feed_is_fresh_v1(row(state.*), clock_timestamp()) as is_fresh,
           state.server is distinct from queen.feed_server_v1() as has_moved,
           case when not queen.feed_is_behind_v1(row(state.*)) then (
               select changed.ids <> '{}'
                   or exists (select from queen.feed_cuts_new_v1(p_tenant))
               from queen.feed_changed_v1(
                   row(state.*),
                   case when state.writers <> '{}' then queen.feed_writer_xids_v1() end,
                   p_most => 1) as changed
           ) end as has_news
    into v_seen
    from queen.feed_state_v1(p_tenant) as state;
    if not found then
        v_steps := p_has_room;
    elsif v_seen.has_news or (v_seen.has_moved and (p_has_room or not v_seen.is_behind)) then
        v_steps := true;
    elsif (case when v_seen.is_behind then p_has_room else not v_seen.is_fresh end) then
        v_steps := queen.feed_turn_v1(p_tenant, p_waits => false);
    end if;

    if v_steps then
        select * into last_position, resolved_at, is_behind from queen.feed_step_v1(p_tenant);
        return;
    end if;
    perform queen.await_standby_v1();
    last_position := coalesce(v_seen.last_position, 0);
    resolved_at := coalesce(v_seen.resolved_at, 'epoch');
    is_behind := coalesce(v_seen.is_behind, true);
end
$$;
