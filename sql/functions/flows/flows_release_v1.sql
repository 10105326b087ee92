-- flows_release_v1: gives the timers of the ready jobs of some keys a time.
--
-- Algorithm:  the keys share about one batch of timers, and a key with more gets a wake-up behind the others.
--             The timer is locked first, so a cancel and a release have one winner. A key stops at a timer that is
--             locked or gone, and is asked again.
-- Tables:     log_timers, flow_jobs (update), flow_wakeups (insert), those of flow_ready_v1
-- Locks:      log_timers FOR UPDATE SKIP LOCKED; the caller holds the advisory lock
create or replace function queen.flows_release_v1(p_keys text[], p_now timestamptz)
returns void
language plpgsql
as $$
declare
    c_share constant int := greatest(100 / cardinality(p_keys), 5);
    v_ids uuid[];
    v_timers tid[];
begin
    with ready as materialized (
        select k.key, j.*
        from unnest(p_keys) as k (key)
        cross join lateral (
            select r.message_id, r.again_at, t.tid,
                   bool_and(t.tid is not null) over (rows unbounded preceding) as goes
            from queen.flow_ready_v1(k.key, c_share, p_now) as r
            left join lateral (select x.ctid as tid, x.message_id, x.visible_at, x.deliver_at
                               from queen.log_timers x
                               where r.again_at is null
                                 and x.queue = r.queue collate "C" and x.timer_key = r.timer_key collate "C"
                               limit 1 for update skip locked) as t
                   on t.message_id = r.message_id and t.visible_at = 'infinity' and t.deliver_at <= p_now) as j
    ), woken as (
        insert into queen.flow_wakeups (due_at, key)
        select max(coalesce(r.again_at, p_now + interval '50 ms')), r.key from ready r where not r.goes group by r.key
    )
    select array_agg(r.message_id), array_agg(r.tid) into v_ids, v_timers from ready r where r.goes;
    if v_ids is null then
        return;
    end if;
    update queen.log_timers t
    set visible_at = p_now - (cardinality(v_ids) - u.ord) * interval '1 microsecond', updated_at = p_now
    from unnest(v_timers) with ordinality as u (tid, ord)
    where t.ctid = u.tid;
    update queen.flow_jobs f set state = 'open' where f.message_id = any (v_ids);
end
$$;
