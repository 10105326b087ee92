-- jobs_delayed_v1: how many of a group's jobs delayedProcessing holds, for each partition that was
-- written within the delay.
--
-- Parameters: p_group  of job_group_v1
-- Algorithm:  last_write_at changes at most once a second. A job with a row is not held.
-- Tables:     queues, log_partitions, log_jobs, those of job_position_v1 and job_due_upto_v1 (read)
-- Locks:      none
create or replace function queen.jobs_delayed_v1(p_group queen.log_groups, p_now timestamptz)
returns table (partition_id uuid, jobs bigint)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
as $$
declare
    c_delay constant int := (
        select q.delayed_processing
        from queen.queues q
        where q.id = p_group.queue_id
    );
begin
    if c_delay > 0 then
        return query
        select w.id,
               p.last - d.upto
                   - (
                       select count(*)
                       from queen.log_jobs j
                       where j.group_id = p_group.id
                         and j.partition_id = w.id
                         and j."offset" between d.upto + 1 and p.last
                   )
        from (
            select x.id
            from queen.log_partitions x
            where x.queue_id = p_group.queue_id
              and x.last_write_at >= p_now - make_interval(secs => c_delay + 2.0)
            order by x.last_write_at desc
        ) as w
        cross join lateral queen.job_position_v1(p_group, w.id, p_now) as p
        cross join lateral (
            select greatest(p.leased, queen.job_due_upto_v1(p_group.queue_id, w.id, p_now)) as upto
            offset 0
        ) as d
        where d.upto < p.last;
    end if;
end
$$;
