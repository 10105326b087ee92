-- flow_jobs_settle_v2: brings rows into line with their jobs, and wakes the keys of those whose state changes.
--
-- Parameters: p_tids  as of flow_jobs_progress_v2
-- Returns:    the tids of the rows that it has changed or deleted
-- Algorithm:  a row in `place` or `final` stays there while it runs, which saves most looks a read of its key.
--             An end time never changes, because the key is woken only once for the end of the cooldown.
-- Tables:     flow_jobs (update, delete), flow_wakeups (insert), those of the functions called
-- Locks:      the rows that change FOR UPDATE SKIP LOCKED
create or replace function queen.flow_jobs_settle_v2(p_tids tid[])
returns tid[]
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    v_changed tid[];
begin
    if p_tids = '{}' then
        return p_tids;
    end if;
    with judged as materialized (
        select p.tid, (p.job).key, (p.job).state, (p.job).watch as was, (p.job).check_at as checked, e.*,
               p.unfinished_in, (p.job).unfinished_in as noted,
               case when p.progress = 'completed' then e.cools_until else p.retry_at end as check_at,
               case when p.progress = 'completed' then case when e.cools_until > c_now then 'cooling' end
                    when p.progress = 'failed' and (p.job).state = 'failed'
                         then case when queen.flow_failure_is_kept_v1(p.job, c_now) then 'failed' end
                    when p.progress in ('new', 'failed') then p.progress
                    when p.progress = 'retry' then 'rest'
                    when (p.job).watch in ('place', 'final') then (p.job).watch
                    else queen.flow_watch_v1(p.job, c_now) end as watch -- NULL = delete it
        from queen.flow_jobs_progress_v2(p_tids, c_now) as p
        left join lateral (
            select t.ended_at, t.ended_at + make_interval(secs => nullif((p.job).cooldown_seconds, 0)) as cools_until
            from (select coalesce((p.job).ended_at, p.completed_at, c_now) as ended_at) as t
            where p.progress in ('completed', 'failed')) as e on true
    ), changed as materialized (
        select j.*, case when j.ended_at is null then 'open' else j.watch end as new_state
        from judged j
        where case when (j.watch, j.check_at, j.unfinished_in) is distinct from (j.was, j.checked, j.noted)
                   then j.tid = (select x.ctid from queen.flow_jobs x where x.ctid = j.tid
                                   for update skip locked) end
    ), deleted as (
        delete from queen.flow_jobs f where f.ctid = any (array(select c.tid from changed c where c.watch is null))
    ), updated as (
        update queen.flow_jobs f
        set state = c.new_state, watch = c.watch, ended_at = c.ended_at, cools_until = c.cools_until,
            check_at = c.check_at, unfinished_in = c.unfinished_in
        from changed c where f.ctid = c.tid and c.watch is not null
    ), woken as (
        insert into queen.flow_wakeups (due_at, key)
        select distinct w.at, c.key
        from changed c, unnest(array[now(), case when c.watch is not null then c.cools_until end]) as w (at)
        where c.new_state is distinct from c.state and w.at is not null
    )
    select array(select c.tid from changed c) into v_changed;
    return v_changed;
end
$$;
