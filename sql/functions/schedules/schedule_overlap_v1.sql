-- schedule_overlap_v1: why a schedule with overlap "skip" must not push now; NULL = its last tick has ended in every group.
--
-- Parameters: p_job_id  the partitionId of that tick
-- Tables:     queues, log_catalog, those of job_status_v1 (read)
-- Locks:      none
create or replace function queen.schedule_overlap_v1(p_job_id uuid)
returns text
language plpgsql stable strict
as $$
declare
    c_jobs constant uuid := queen.job_partition_v1(p_job_id);
begin
    return (select format('the last job is still %s', s.state)
                   || case when g.id is null then ', and no group reads the queue'
                           when g.consumer_group = '__QUEUE_MODE__' then '' else format(' in the group "%s"', g.consumer_group) end
                   || case when queen.claim_pause_v1(q, g.consumer_group) is null then '' else ', and delivery is paused' end
            from queen.log_queue_of_v1(c_jobs) as q
            left join lateral queen.job_groups_v1(q.id) as g on true
            cross join lateral queen.job_status_v1(queen.job_group_v1(q.id, g.consumer_group), 'log', c_jobs, queen.job_offset_v1(p_job_id),
                                                   clock_timestamp()) as s
            where s.state in ('ready', 'running', 'retrying')
            order by g.consumer_group limit 1);
end
$$;
