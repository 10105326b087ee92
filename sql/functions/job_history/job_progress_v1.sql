-- job_progress_v1: stores the progress of a running job.
--
-- Parameters: p_group  '' = any; p_offset  NULL = any
-- Returns:    stored; ordered: the lease is that of an ordered partition; ambiguous: it has several
--             jobs without a hash; or lost
-- Tables:     log_jobs (update), queues, log_groups, those of log_active_v1 and log_cursors_v1
--             (read)
-- Locks:      that row
create or replace function queen.job_progress_v1(
    p_queue text, p_group text, p_worker text, p_hash bytea, p_offset bigint, p_progress bytea
)
returns text
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_queue_id constant uuid := (
        select q.id
        from queen.queues q
        where q.name = p_queue and queen.scope_has_v1(q.name)
    );
    c_now constant timestamptz := clock_timestamp();
    v_job record;
begin
    select j.group_id, j.partition_id, j."offset",
           j.hash is null and count(*) over () > 1 as ambiguous
    into v_job
    from queen.jobs_leased_v1(p_worker) as j
    where j.due_at >= c_now
      and queen.job_partition_is_v1(j.partition_id)
      and queen.job_has_hash_v1(j, p_hash)
      and (j."offset" = p_offset) is not false
      and (
          select g.queue_id = c_queue_id and p_group in ('', g.consumer_group)
          from queen.log_groups g
          where g.id = j.group_id
      )
    order by j.hash is null, j."offset"
    limit 1;
    if v_job.ambiguous then
        return 'ambiguous';
    end if;
    update queen.log_jobs j
    set progress = p_progress
    where j.group_id = v_job.group_id
      and j.partition_id = v_job.partition_id
      and j."offset" = v_job."offset"
      and queen.job_is_held_v1(j, p_worker, c_now);
    if found then
        return 'stored';
    end if;
    perform
    from unnest(queen.queue_with_filters_v1(p_queue)) as serving (id),
         queen.log_active_v1(serving.id) as a,
         queen.log_partition_v1(a.id) as p,
         queen.log_cursors_v1(row(p.*)) as c
    where c_queue_id is not null and queen.lease_is_held_v1(c.cursor, p_worker, c_now)
    limit 1;
    return case when found then 'ordered' else 'lost' end;
end
$$;
