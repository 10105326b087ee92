-- flow_jobs_settle_v2: brings rows into line with their jobs.
--
-- Parameters: p_tids  as of flow_jobs_progress_v3
-- Returns:    the tids of the rows that it has changed or deleted
-- Algorithm:  a row in a fast list stays there while it runs, which saves most looks a read of its
--             key.
--             An end time never changes. cools_until is cleared once it has come, which frees the
--             place.
-- Tables:     flow_jobs (update, delete), flow_history (insert), those of the functions called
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
        select p.tid, p.job, e.ended_at, e.cools_until, p.unfinished_in, p.replays,
               p.retry_at as check_at,
               case
                   when p.progress = 'completed'
                       then case when e.cools_until is not null then 'cooling' end
                   when p.progress = 'failed' and (p.job).watch = 'failed'
                       then case when queen.flow_failure_is_kept_v1(p.job, c_now) then 'failed' end
                   when p.progress in ('new', 'retry', 'failed') then p.progress
                   when (p.job).watch in ('place', 'crowd', 'final') then (p.job).watch
                   else queen.flow_watch_v1(p.job, c_now)
               end as watch -- NULL = delete it
        from queen.flow_jobs_progress_v3(p_tids, c_now) as p
        left join lateral (
            select t.ended_at, case when c.cools_until > c_now then c.cools_until end as cools_until
            from (select coalesce((p.job).ended_at, p.completed_at, c_now) as ended_at) as t
            cross join lateral (
                select case
                    when (p.job).ended_at is not null then (p.job).cools_until
                    else t.ended_at + make_interval(secs => nullif((p.job).cooldown_seconds, 0))
                end as cools_until
            ) as c
            where p.progress in ('completed', 'failed')
        ) as e on true
    ), changed as materialized (
        select j.*
        from judged j
        where case
                  when (j.watch, j.check_at, j.cools_until, j.unfinished_in,
                        j.replays) is distinct from (
                          (j.job).watch, (j.job).check_at, (j.job).cools_until,
                          (j.job).unfinished_in, (j.job).replays)
                      then j.tid = (
                          select x.ctid
                          from queen.flow_jobs x
                          where x.ctid = j.tid
                          for update skip locked
                      )
              end
    ), deleted as (
        delete from queen.flow_jobs f
        where f.ctid = any (array(select c.tid from changed c where c.watch is null))
        returning f.*
    ), remembered as (
        insert into queen.flow_history (
            partition_id, "offset", key, job_id, kind, concurrency, cooldown_seconds, after, due_at,
            turn_id)
        select d.partition_id, d."offset", queen.name_plain_v1(d.key),
               coalesce(d.job_id, d.timer_key), d.kind, d.concurrency, d.cooldown_seconds, d.after,
               d.due_at, coalesce(d.turn_id, d.message_id)
        from deleted d
        where d."offset" is not null
        on conflict
        do nothing
    ), updated as (
        update queen.flow_jobs f
        set state = case
                when c.ended_at is null then 'open'
                when c.watch = 'failed' and f.replaced then 'replaced'
                else c.watch
            end,
            watch = c.watch,
            listed_at = clock_timestamp(),
            ended_at = c.ended_at,
            cools_until = c.cools_until,
            check_at = c.check_at,
            unfinished_in = c.unfinished_in,
            replays = c.replays
        from changed c
        where f.ctid = c.tid and c.watch is not null
    )
    select array(select c.tid from changed c)
    into v_changed;
    return v_changed;
end
$$;
