-- jobs_cancelled_between_v1: how many jobs of a queue were cancelled in a span of time after they
-- had been delivered or replayed, over all groups.
--
-- Algorithm:  the figure `consumed` counts such a job, because its cursor has passed it and its row
--             is no longer open. A replay is in `replays`.
--             A job that was given back unstarted has no attempts, but keeps its lease id.
-- Tables:     log_jobs, those of job_groups_v1 and job_group_partitions_v1 (read)
-- Locks:      none
create or replace function queen.jobs_cancelled_between_v1(
    p_queue_id uuid, p_after timestamptz, p_upto timestamptz
)
returns bigint
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
begin
    return (
        select count(*)
        from queen.job_groups_v1(p_queue_id) as g
        cross join lateral queen.job_group_partitions_v1(g) as u (id)
        cross join lateral (
            select x.ended_at, x.copied_at, x.attempts, x.worker_id, x.reason
            from queen.log_jobs x
            where x.group_id = g.id and x.partition_id = u.id and x.due_at >= 'infinity'
            order by x.due_at, x."offset"
            offset 0
        ) as j
        where j.ended_at > p_after
          and j.ended_at <= p_upto
          and j.reason is null
          and (j.attempts > 0 or j.worker_id is not null or j.copied_at is not null)
    );
end
$$;
