-- group_room_v1: claim_room_v1 for a group as it is now. Always one row.
--
-- Tables:     those of group_usage_v1 and group_leases_v1 (read)
-- Locks:      none, so only log_pop_admit_v1 may let a claim through
create or replace function queen.group_room_v1(
    p_queue queen.queues,
    p_group text,
    p_now timestamptz,
    out reason text,
    out ends_at timestamptz,
    out limited_until timestamptz,
    out places int,
    out messages int
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_usage queen.group_usage;
begin
    if not queen.claim_is_restricted_v1(p_queue, p_group) then
        return;
    end if;
    v_usage := queen.group_usage_v1(p_queue.id, p_group);
    select r.*
    into reason, ends_at, limited_until, places, messages
    from (
        select count(*)::int as leases, min(x.expires_at) as first_end
        from queen.group_leases_v1(p_queue, v_usage, p_now) as x
        where x.live and queen.claim_pause_v1(p_queue, p_group) is null
    ) as l
    cross join lateral queen.claim_room_v1(
        p_queue, p_group, p_now, v_usage, l.leases, l.first_end) as r;
end
$$;
