-- flow_jobs_clear_v1: deletes some of a queue's held jobs, and those that are released and have not
-- fired.
--
-- Returns:    dropped  how many; more  there may be others
-- Algorithm:  it waits for a timer that is firing, so the clear finds that job in the log.
--             A job that was rewound after its completion does not fail.
-- Tables:     log_timers, flow_jobs (delete), those of flow_jobs_drop_v1
-- Locks:      log_timers ascending by timer_key
create or replace function queen.flow_jobs_clear_v1(
    p_queue text, p_limit int, out dropped int, out more boolean
)
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_keys constant text[] := array(
        (
            select t.timer_key
            from queen.log_timers t
            where t.queue = p_queue collate "C" and t.visible_at <= c_now and t.in_flow
            order by t.visible_at
        )
        union all
        select t.timer_key collate "C"
        from queen.timers_held_v1(p_queue, p_limit) as t
        limit p_limit
    );
    c_tids constant tid[] := array(
        select t.tid
        from (select k from unnest(c_keys) as k order by k collate "C") as u (key)
        cross join lateral (
            select x.ctid as tid
            from queen.log_timers x
            where x.queue = p_queue collate "C" and x.timer_key = u.key collate "C"
            limit 1
            for update
        ) as t
    );
    v_ids uuid[];
begin
    with removed as (
        delete from queen.log_timers t
        where t.ctid = any (c_tids) and t.in_flow and queen.storage_pace_v1(length(t.blob))
        returning t.message_id
    )
    select array_agg(r.message_id), count(*)
    into v_ids, dropped
    from removed r;
    delete from queen.flow_jobs f where f.message_id = any (v_ids) and f.rewound_from = 'completed';
    perform queen.flow_jobs_drop_v1(v_ids);
    more := cardinality(c_keys) is not distinct from p_limit;
end
$$;
