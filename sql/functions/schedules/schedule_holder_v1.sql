-- schedule_holder_v1: a group that has not finished a schedule's last job. One that leaves it ready
-- comes first.
--
-- Parameters: p_job_id  the partitionId of that job
-- Returns:    no row if the job has ended in every group.
--             consumer_group: NULL = no group reads the queue
--             blocks: the job could start there, so nothing but a consumer is missing
-- Tables:     queues, log_catalog, those of job_status_v1 (read)
-- Locks:      none
create or replace function queen.schedule_holder_v1(p_job_id uuid)
returns table (consumer_group text, state text, paused boolean, blocks boolean)
language plpgsql stable strict
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
    c_jobs constant uuid := queen.job_partition_v1(p_job_id);
begin
    return query
    select g.consumer_group collate "default", s.state, p.paused,
           s.state = 'ready' and not p.paused as blocks
    from queen.log_queue_of_v1(c_jobs) as q
    left join lateral queen.job_groups_v1(q.id) as g on true
    cross join lateral queen.job_status_v1(
        queen.job_group_v1(q.id, g.consumer_group),
        'log', c_jobs, queen.job_offset_v1(p_job_id), clock_timestamp()) as s
    cross join lateral (select queen.claim_pause_v1(q, g.consumer_group) is not null) as p (paused)
    where s.state in ('scheduled', 'ready', 'running', 'retrying')
    order by 4 desc, g.consumer_group
    limit 1;
end
$$;
