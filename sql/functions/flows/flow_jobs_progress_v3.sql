-- flow_jobs_progress_v3: how far the jobs of some rows have come in their slowest group.
--
-- Parameters: p_tids  of rows in flow_jobs; those that are still timers are passed over
-- Returns:    progress  new, running, retry, failed or completed; completed_at  by the history, or
--             else p_now
--             retry_at  when a retry is due. From then on it counts as running.
--             unfinished_in  once it has failed or was replayed, the groups that have not completed
--             it
--             replays  as in flow_jobs
-- Algorithm:  the cursors are read once for each partition. In a queue without a group, a job waits
--             unless it has a cancelled row of group 0. A job that no group will get has failed.
-- Tables:     flow_jobs, queues, log_jobs, job_attempts, those of log_cursors_v1 and
--             flow_job_failed_v1 (read)
-- Locks:      none
create or replace function queen.flow_jobs_progress_v3(p_tids tid[], p_now timestamptz)
returns table (
    tid tid,
    job queen.flow_jobs,
    progress text,
    completed_at timestamptz,
    retry_at timestamptz,
    unfinished_in bigint[],
    replays jsonb
)
language sql stable
as $$
    select u.tid, u.job,
           case
               when (u.job).state = 'cooling' then 'completed'
               when p.groups is null and (u.job).state = 'open' and (u.job)."offset" >= p.first
                   then coalesce(
                       (select 'failed' from queen.job_row_v1(0, p.id, (u.job)."offset")), 'new')
               when slowest.progress = 'completed' and (u.job).redriven then 'failed'
               else coalesce(slowest.progress, 'failed')
           end,
           slowest.completed_at,
           case when slowest.progress = 'retry' then slowest.due_at end,
           case when slowest.has_failed then slowest.unfinished_in end,
           slowest.replays
    from (
        select t.*, k.*
        from (
            select f.partition_id as id, array_agg(f.ctid) as tids, array_agg(f) as jobs
            from queen.flow_jobs f
            where f.ctid = any (p_tids) and (f.watch is not null) is true
            group by f.partition_id
        ) as t
        left join lateral (
            select greatest(x.log_start, e.upto + 1) as first, g.*
            from queen.log_partition_v1(t.id) as x,
                 queen.log_cleared_v1(x.queue_id, x.id) as e,
                 lateral (
                     select array_agg(c.group_id) as groups,
                            array_agg(c.consumer_group) as names,
                            array_agg(c.committed) as committed,
                            array_agg(c.cursor) as cursors
                     from queen.log_cursors_v1(row(x.*)) as c
                 ) as g
            where (select true from queen.queues q where q.id = x.queue_id)
        ) as k on true
        offset 0
    ) as p
    cross join lateral (select unnest(p.tids) as tid, unnest(p.jobs) as job) as u
    cross join lateral (
        select case
                   when bool_or(g.progress = 'new') then 'new'
                   when bool_or(g.progress = 'running') then 'running'
                   when bool_or(g.progress = 'retry') then 'retry'
                   when bool_or(g.progress = 'failed') then 'failed'
                   when bool_or(g.progress = 'completed') then 'completed'
               end as progress,
               bool_or(g.progress = 'failed' or j.blob is not null) as has_failed,
               array_agg(p.groups[i] order by p.groups[i])
                   filter (where g.progress <> 'completed') as unfinished_in,
               jsonb_object_agg(p.groups[i], j.copied_at)
                   filter (where j.blob is not null and g.progress <> 'failed') as replays,
               max(
                   case
                       when attempt.outcome = 'completed' then attempt.ended_at
                       else p_now
                   end) as completed_at,
               min(j.due_at) as due_at
        from generate_series(1, cardinality(p.groups)) as i
        left join lateral queen.job_row_v1(p.groups[i], p.id, (u.job)."offset") as j
            on j."offset" >= p.first or j.blob is not null
        left join lateral (
            select x.outcome, x.ended_at
            from queen.job_entries_v1(p.groups[i], p.id, (u.job)."offset") as x
            where j.due_at is null and (u.job)."offset" <= p.committed[i]
            limit 1
        ) as attempt on true
        cross join lateral (
            select coalesce(
                case queen.job_state_v1(j, p_now)
                    when 'running'
                        then case
                            when j.leased_at > p_now - interval '1 s' then 'new'
                            else 'running'
                        end
                    when 'ready' then 'running'
                    when 'retrying' then 'retry'
                    when 'cancelled' then 'failed'
                    when 'completed' then 'completed'
                end,
                case
                    when (u.job)."offset" > greatest(p.committed[i], p.first - 1) then 'new'
                    when attempt.outcome = 'completed' then 'completed'
                end,
                case queen.flow_job_failed_v1(
                    u.job,
                    p_group_id => p.groups[i],
                    p_group => p.names[i],
                    p_committed => p.committed[i],
                    p_cursor => p.cursors[i],
                    p_first => p.first)
                    when true then 'failed'
                    when false then 'completed'
                end) as progress -- NULL = this group does not count
            offset 0
        ) as g
        where (u.job).state <> 'cooling'
    ) as slowest;
$$;
