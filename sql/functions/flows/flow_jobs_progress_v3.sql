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
-- Tables:     flow_jobs, queues, log_jobs, job_attempts, those of present_cursors_v1 and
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
    select flow.tid, flow.job,
           case
               when (flow.job).state = 'cooling' then 'completed'
               when partition.groups is null
                   and (flow.job).state = 'open'
                   and (flow.job)."offset" >= partition.first
                   then coalesce(
                       (
                           select 'failed'
                           from queen.job_row_v1(0, partition.id, (flow.job)."offset")
                       ),
                       'new')
               when slowest.progress = 'completed' and (flow.job).redriven then 'failed'
               else coalesce(slowest.progress, 'failed')
           end as progress,
           slowest.completed_at,
           case when slowest.progress = 'retry' then slowest.due_at end as retry_at,
           case
               -- A rewind opens a dead job again, but its dead letter may outlast the message.
               when slowest.has_failed or (flow.job).unfinished_in is not null
                   then slowest.unfinished_in
           end as unfinished_in,
           slowest.replays
    from (
        -- 1. Group the jobs by partition, and read each partition's cursors.
        select grouped.*, consumers.*
        from (
            select flow_jobs.partition_id as id,
                   array_agg(flow_jobs.ctid) as tids,
                   array_agg(flow_jobs) as jobs
            from queen.flow_jobs
            where flow_jobs.ctid = any (p_tids) and (flow_jobs.watch is not null) is true
            group by flow_jobs.partition_id
        ) as grouped
        left join lateral (
            select greatest(stored.log_start, cleared.upto + 1) as first, gathered.*
            from queen.log_partition_v1(grouped.id) as stored,
                 queen.log_cleared_v1(stored.queue_id, stored.id) as cleared,
                 lateral (
                     select array_agg(consumer.group_id) as groups,
                            array_agg(consumer.consumer_group) as names,
                            array_agg(consumer.committed) as committed,
                            array_agg(consumer.cursor) as cursors
                     from queen.present_cursors_v1(row(stored.*)) as consumer
                 ) as gathered
            where (select true from queen.queues where queues.id = stored.queue_id)
        ) as consumers on true
        offset 0
    ) as partition
    cross join lateral (select unnest(partition.tids) as tid, unnest(partition.jobs) as job) as flow
    -- 2. For each job, take the progress of its slowest group.
    cross join lateral (
        select case
                   when bool_or(in_group.progress = 'new') then 'new'
                   when bool_or(in_group.progress = 'running') then 'running'
                   when bool_or(in_group.progress = 'retry') then 'retry'
                   when bool_or(in_group.progress = 'failed') then 'failed'
                   when bool_or(in_group.progress = 'completed') then 'completed'
               end as progress,
               bool_or(in_group.progress = 'failed' or open_row.blob is not null) as has_failed,
               array_agg(partition.groups[nth] order by partition.groups[nth])
                   filter (where in_group.progress <> 'completed') as unfinished_in,
               jsonb_object_agg(partition.groups[nth], open_row.copied_at)
                   filter (
                       where open_row.blob is not null
                         and in_group.progress <> 'failed') as replays,
               max(
                   case
                       when attempt.outcome = 'completed' then attempt.ended_at
                       else p_now
                   end) as completed_at,
               min(open_row.due_at) as due_at
        from generate_series(1, cardinality(partition.groups)) as nth
        left join lateral queen.job_row_v1(
            partition.groups[nth], partition.id, (flow.job)."offset") as open_row
            on open_row."offset" >= partition.first or open_row.blob is not null
        left join lateral (
            select entry.outcome, entry.ended_at
            from queen.job_entries_v1(
                partition.groups[nth], partition.id, (flow.job)."offset") as entry
            where open_row.due_at is null and (flow.job)."offset" <= partition.committed[nth]
            limit 1
        ) as attempt on true
        -- A group's progress follows from its open row, else from its cursor and the history.
        cross join lateral (
            select coalesce(
                case queen.job_state_v1(open_row, p_now)
                    when 'running'
                        then case
                            when open_row.leased_at > p_now - interval '1 s' then 'new'
                            else 'running'
                        end
                    when 'ready' then 'running'
                    when 'retrying' then 'retry'
                    when 'cancelled'
                        then coalesce(
                            (
                                select replay.rewound_from
                                from queen.job_held_replay_v1(
                                    partition.groups[nth], partition.id,
                                    (flow.job)."offset") as replay
                                where replay.ended_at is null
                            ),
                            'failed')
                    when 'completed' then 'completed'
                end,
                case
                    when (flow.job)."offset"
                            > greatest(partition.committed[nth], partition.first - 1)
                        then 'new'
                    when attempt.outcome = 'completed' then 'completed'
                end,
                case queen.flow_job_failed_v1(
                    flow.job,
                    p_group_id => partition.groups[nth],
                    p_group => partition.names[nth],
                    p_committed => partition.committed[nth],
                    p_cursor => partition.cursors[nth],
                    p_first => partition.first)
                    when true then 'failed'
                    when false then 'completed'
                end) as progress -- NULL = this group does not count
            offset 0
        ) as in_group
        where (flow.job).state <> 'cooling'
    ) as slowest;
$$;
