-- job_timers_change_v1: cancels scheduled or held jobs for all groups, or runs them now.
--
-- Parameters: p_ids, p_numbers  their places, in the order in which they are due
--             p_state  of an action on all jobs in a state. Running all scheduled jobs does not
--                 pass their flows.
-- Returns:    changed  how many still waited
--             fired  timers of the queue that this call has fired. The keeper fires any others.
-- Algorithm:  a cancelled timer is kept for reports. Its id is free again, except as of
--             flow_jobs_drop_v1.
-- Tables:     log_timers (update, delete), flow_jobs (update), queues (read), those of
--             timers_cancelled_keep_v1 and log_timers_fire_v2
-- Locks, in order: log_timers ascending by key; the queue KEY SHARE, or those of log_timers_fire_v2
create or replace function queen.job_timers_change_v1(
    p_action text,
    p_queue_id uuid,
    p_ids uuid[],
    p_numbers bigint[],
    p_state text default null,
    out changed bigint,
    out fired bigint
)
language plpgsql
as $$
declare
    v_queue queen.queues;
    v_tids tid[];
    v_timer record;
    v_now timestamptz;
    v_in_flows uuid[];
    v_cancelled queen.log_timers[];
begin
    select * into v_queue from queen.queues q where q.id = p_queue_id;
    select array_agg(t.tid order by k.ord), array_agg(k.id) filter (where t.in_flow)
    into v_tids, v_in_flows
    from (
        select x.timer_key, u.id, u.ord
        from unnest(p_ids, p_numbers) with ordinality as u (id, number, ord),
             queen.job_timer_v1(p_queue_id, u.id, u.number) as x
        order by x.timer_key
    ) as k
    cross join lateral (
        select x.ctid as tid, x.message_id, x.in_flow
        from queen.log_timers x
        where x.queue = v_queue.name collate "C" and x.timer_key = k.timer_key
        limit 1
        for update
    ) as t
    where t.message_id = k.id;
    changed := coalesce(cardinality(v_tids), 0);
    fired := 0;
    v_now := clock_timestamp();
    if p_action = 'cancel' then
        with removed as (
            delete from queen.log_timers t where t.ctid = any (v_tids) returning t as timer
        )
        select array_agg(removed.timer) into v_cancelled from removed;
        perform queen.timers_cancelled_keep_v1(v_cancelled);
        perform queen.flow_jobs_drop_v1(v_in_flows);
    elsif changed > 0 then
        for v_timer in
            select u.tid, t.message_id, t.deliver_at, t.in_flow,
                   p_state = 'scheduled' and not isfinite(t.visible_at) as stays_in_turn,
                   v_now - (changed - u.ord) * interval '1 microsecond' as at
            from unnest(v_tids) with ordinality as u (tid, ord)
            join queen.log_timers t on t.ctid = u.tid
        loop
            if v_timer.stays_in_turn then
                perform queen.job_timer_move_v1(v_timer.tid, least(v_timer.deliver_at, v_timer.at));
            else
                update queen.log_timers t
                set visible_at = least(t.visible_at, v_timer.at),
                    updated_at = case when t.in_flow then v_now else t.updated_at end
                where t.ctid = v_timer.tid;
                update queen.flow_jobs f
                set state = 'open'
                where v_timer.in_flow and f.message_id = v_timer.message_id;
            end if;
        end loop;
        fired := (
            select f.fired
            from queen.log_timers_fire_v2(1000, 0, v_queue.name) as f
            where f.queue is null
        );
    end if;
end
$$;
