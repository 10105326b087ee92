-- flows_release_v2: gives the timers of the ready jobs of some keys a time.
--
-- Parameters: p_keys  distinct
-- Algorithm:  the keys share about one batch of timers, and a key with more gets a wake-up behind
--             the others.
--             One statement reads a key's uncounted changes and its jobs, so the two agree.
--             The timer is locked first, so a cancel and a release have one winner. A key stops at
--             a timer that is locked or gone, and is asked again.
-- Tables:     log_timers, flow_jobs (update), flow_keys, flow_changes (read), those of
--             flow_ready_v2 and flows_wake_v1
-- Locks:      log_timers FOR UPDATE SKIP LOCKED; the caller holds the advisory lock
create or replace function queen.flows_release_v2(p_keys text[], p_now timestamptz)
returns void
language plpgsql
as $$
declare
    c_share constant int := greatest(100 / cardinality(p_keys), 5);
    v_ids uuid[];
    v_timers tid[];
    v_wakeups queen.flow_agenda[];
begin
    select array_agg(j.message_id) filter (where j.stops = 0),
           array_agg(j.timer) filter (where j.stops = 0),
           array_agg(
               row(
                   j.queue,
                   coalesce(j.again_at, p_now + interval '50 ms'),
                   j.message_id, k.key, null)::queen.flow_agenda)
               filter (where j.stops = 1 and j.timer is null)
    into v_ids, v_timers, v_wakeups
    from (
        select array_agg(n.change) as changes
        from queen.flow_changes_v1() as n
        where (n.change).key in (select unnest(p_keys)) is true
    ) as uncounted
    cross join lateral queen.flow_keys_with_v1(p_keys, uncounted.changes) as k
    cross join lateral (
        select r.*,
               t.tid as timer,
               count(*) filter (where t.tid is null) over (rows unbounded preceding) as stops
        from queen.flow_ready_v2(row(k.*), p_most => c_share, p_now => p_now) as r
        left join lateral (
            select x.ctid as tid, x.message_id, x.visible_at, x.deliver_at
            from queen.log_timers x
            where r.again_at is null
              and x.queue = r.queue collate "C"
              and x.timer_key = r.timer_key collate "C"
            limit 1
            for update skip locked
        ) as t
            on t.message_id = r.message_id and t.visible_at = 'infinity' and t.deliver_at <= p_now
    ) as j;
    perform queen.flows_wake_v1(v_wakeups);
    if v_ids is null then
        return;
    end if;
    update queen.log_timers t
    set visible_at = p_now - (cardinality(v_ids) - u.ord) * interval '1 microsecond',
        updated_at = p_now
    from unnest(v_timers) with ordinality as u (tid, ord)
    where t.ctid = u.tid;
    update queen.flow_jobs f
    set state = 'open'
    where f.message_id = any (v_ids);
end
$$;
