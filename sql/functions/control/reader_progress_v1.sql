-- reader_progress_v1: how far a reading queue is behind one of its sources, and what holds it up.
--
-- Returns:    one row. lag: the messages that it has not judged; oldest: when the first was pushed
--             obstacle  a name in why_reader_advice_v1; NULL = it does not lag, or is catching up
--             detail    the keeper's words, if it has recorded the obstacle
-- Algorithm:  it reads the work list of the reader's group, so an idle reader costs one probe.
--             A keeper renews the record of an obstacle while that lasts, so an old one is void.
--             A keeper that is absent records nothing. It shows in that messages have been ready
--             for some time in which the group has acked none.
-- Tables:     queues, log_groups, those of log_listed_v1, cursor_lag_v1, groups_idle_v1,
--             maintenance_get_v1, group_room_v1 and reader_moved_at_v1 (read)
-- Locks:      none
create or replace function queen.reader_progress_v1(
    p_link queen.queue_sources,
    out lag bigint,
    out oldest timestamptz,
    out obstacle text,
    out detail text
)
language plpgsql stable
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_record_since constant timestamptz := c_now - interval '10 seconds';
    c_quiet_since constant timestamptz := c_now - interval '30 seconds';
    v_place queen.log_groups;
    v_source queen.queues;
    v_ready_at timestamptz; -- since when a keeper could have copied something; NULL = it cannot
    v_delay text;
    v_resting bigint;
begin
    lag := 0;
    select * into v_place from queen.log_groups where log_groups.id = p_link.group_id;
    if not v_place.seeding
        and not exists (select from queen.log_listed_v1(p_link.source_id, p_link.group_id))
    then
        return;
    end if;
    select * into v_source from queen.queues where queues.id = p_link.source_id;

    -- 1. Add up the cursors. Until the group is seeded, its own list lacks some partitions.
    select coalesce(sum(backlog.lag), 0),
           min(backlog.oldest),
           min(hold.ends_at) filter (where hold.reason is null),
           min(hold.reason) filter (where hold.reason in ('delayed', 'window_buffer'))
    into lag, oldest, v_ready_at, v_delay
    from (
        select distinct work.partition_id
        from queen.log_listed_v1(
            v_source.id, case when v_place.seeding then 0 else v_place.id end) as work
    ) as listed
    cross join lateral queen.cursor_lag_v1(listed.partition_id, v_place.consumer_group) as backlog
    cross join lateral queen.claim_hold_v1(
        p_cursor => null, p_now => c_now, p_queue => v_source, p_pending => backlog.unread,
        p_oldest => backlog.head_at) as hold
    where backlog.lag > 0;
    if v_place.seeding then
        select resting.pending
        into v_resting
        from queen.groups_idle_v1(v_source.id) as resting
        where resting.consumer_group = v_place.consumer_group;
    end if;
    if v_resting > 0 then
        lag := lag + v_resting;
        oldest := least(oldest, queen.queue_idle_oldest_v1(v_source.id));
        v_ready_at := oldest;
    end if;
    if lag = 0 then
        return;
    end if;

    -- 2. Find the obstacle. Nothing is copied during a pause, whatever was recorded before it.
    obstacle := case
        when v_source.paused then 'source_paused'
        when v_place.consumer_group = any (v_source.paused_groups) then 'group_paused'
        when (select switches.push from queen.maintenance_get_v1() as switches)
            then 'push_maintenance'
    end;
    if obstacle is null and p_link.obstacle_at > greatest(c_record_since, v_place.sought_at) then
        obstacle := p_link.obstacle;
        detail := p_link.obstacle_detail;
    end if;
    obstacle := coalesce(
        obstacle,
        (queen.group_room_v1(v_source, v_place.consumer_group, c_now)).reason,
        case when v_ready_at is null then v_delay end);
    if obstacle is null and v_ready_at < c_quiet_since then
        if queen.reader_moved_at_v1(v_source, v_place) < c_quiet_since then
            obstacle := 'not_copying';
        end if;
    end if;
end
$$;
