-- flow_jobs_progress_v1: how far the jobs of some rows have come in their slowest group.
--
-- Parameters: p_places  of rows in flow_jobs; those that are still timers are passed over
-- Returns:    progress  new, running, retry, failed or completed; completed_at  by the history, or else p_now
--             retry_at  when a retry is due. From then on it counts as running.
-- Algorithm:  in a queue without a group, a job waits unless it has a cancelled row of group 0.
-- Tables:     flow_jobs, queues, log_jobs, job_attempts, those of log_cursors_v1 and flow_job_failed_v1 (read)
-- Locks:      none
create or replace function queen.flow_jobs_progress_v1(p_places tid[], p_now timestamptz)
returns table (place tid, job queen.flow_jobs, progress text, completed_at timestamptz, retry_at timestamptz,
               unfinished_in bigint[])
language sql stable
as $$
    select u.place, u.job, ('{new,running,retry,failed,completed}'::text[])[
               case when (u.job).state = 'cooling' then 5
                    when p.groups is null and (u.job).state = 'open' and (u.job)."offset" >= p.first
                         then coalesce((select 4 from queen.job_row_v1(0, p.id, (u.job)."offset")), 1)
                    when s.stage = 5 and (u.job).redriven then 4
                    else coalesce(s.stage, 4) end],
           s.completed_at, case when s.stage = 3 then s.due_at end,
           case when s.has_failed then s.unfinished_in end
    from (select t.*, k.*
          from (select f.partition_id as id, array_agg(f.ctid) as places, array_agg(f) as jobs
                from queen.flow_jobs f where f.ctid = any (p_places) and (f.watch is not null) is true
                group by f.partition_id) as t
          left join lateral (
              select greatest(x.log_start, e.upto + 1) as first, g.*
              from queen.log_partition_v1(t.id) as x, queen.log_cleared_v1(x.queue_id, x.id) as e,
                   lateral (select array_agg(c.group_id) as groups, array_agg(c.consumer_group) as names,
                                   array_agg(c.committed) as committed, array_agg(c.cursor) as cursors
                            from queen.log_cursors_v1(row(x.*)) as c) as g
              where (select true from queen.queues q where q.id = x.queue_id)) as k on true
          offset 0) as p
    cross join lateral (select unnest(p.places) as place, unnest(p.jobs) as job) as u
    cross join lateral (
        select min(g.stage) as stage, bool_or(g.stage = 4 or j.blob is not null) as has_failed,
               array_agg(p.groups[i] order by p.groups[i]) filter (where g.stage < 5) as unfinished_in,
               max(case when a.outcome = 'completed' then a.ended_at else p_now end) as completed_at,
               min(j.due_at) as due_at
        from generate_series(1, cardinality(p.groups)) as i
        left join lateral queen.job_row_v1(p.groups[i], p.id, (u.job)."offset") as j
               on j."offset" >= p.first or j.blob is not null
        left join lateral (select x.outcome, x.ended_at
                           from queen.job_entries_v1(p.groups[i], p.id, (u.job)."offset") as x
                           where j.due_at is null and (u.job)."offset" <= p.committed[i] limit 1) as a on true
        cross join lateral (
            select case queen.job_state_v1(j, p_now)
                   when 'running' then case when j.leased_at > p_now - interval '1 second' then 1 else 2 end
                   when 'ready' then 2
                   when 'retrying' then 3
                   when 'cancelled' then 4
                   when 'completed' then 5
                   else case when (u.job)."offset" > greatest(p.committed[i], p.first - 1) then 1
                             when a.outcome = 'completed' then 5
                             else 5 - queen.flow_job_failed_v1(u.job, p.groups[i], p.names[i], p.committed[i],
                                                               p.cursors[i], p.first)::int end end as stage
            offset 0) as g
        where (u.job).state <> 'cooling') as s;
$$;
