-- job_copies_cancel_v1: cancels the waiting jobs that have a transaction id, which can repeat
-- beyond the dedup window.
--
-- Parameters: p_group  NULL = all; p_partition  as clients name it; p_running  as of job_cancel_v1
--             p_found  an offset at which the worker has found the id among the jobs whose hashes
--                 are purged; NULL = it has not searched
-- Returns:    changed  as of job_change_v1
--             scan_id, scan_from, scan_below  those jobs, if some of them may wait and the worker
--             has not searched
-- Tables, Locks: those of job_change_v1
create or replace function queen.job_copies_cancel_v1(
    p_queue_id uuid,
    p_group text,
    p_hash bytea,
    p_partition text,
    p_found bigint,
    p_running boolean,
    out changed bigint,
    out scan_id uuid,
    out scan_from bigint,
    out scan_below bigint
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
as $$
declare
    c_jobs constant uuid := case
        when p_partition = 'Default' then queen.job_partition_of_v1(p_queue_id)
    end;
    v_name text;
    v_group queen.log_groups;
    v_position record;
    v_offset bigint;
    v_offsets bigint[];
    v_places record;
begin
    -- 1. Cancel the timers that have the id.
    select outcome.changed
    into changed
    from (
             select array_agg(timer.message_id) as ids,
                    array_agg(queen.job_number_v1(timer.deliver_at)) as numbers
             from queen.queues queue, queen.log_timers_pushed_v1(queue.name, p_hash) as timer
             where queue.id = p_queue_id and timer.partition = p_partition
         ) as timers,
         queen.job_timers_change_v1('cancel', p_queue_id, timers.ids, timers.numbers) as outcome;

    -- 2. Cancel the jobs in the log, group by group. Below scan_below, their hashes are purged.
    select job_partition.txns_start
    into scan_below
    from queen.log_partition_v1(c_jobs) as job_partition;
    for v_name in
        select coalesce(p_group, log_group.consumer_group)
        from (select) as one
        left join queen.job_groups_v1(p_queue_id) as log_group on p_group is null
        order by 1
    loop
        v_group := queen.job_group_v1(p_queue_id, v_name);
        v_position := queen.job_position_v1(v_group, c_jobs, now());
        -- 2a. Search the hashes of the jobs ahead of the cursor, newest first.
        v_offsets := array[p_found];
        v_offset := v_position.last + 1;
        while v_offset is not null loop
            v_offset := queen.job_search_v1(c_jobs, p_hash, v_position.committed + 1, v_offset - 1);
            v_offsets := v_offsets || v_offset;
        end loop;
        -- 2b. Add the jobs that have a row, and cancel all that have not ended.
        select array_agg(place.id) as ids, array_agg(place.off) as offsets
        into v_places
        from (
            select c_jobs, found_offset
            from unnest(v_offsets) as found_offset
            where found_offset is not null
            union
            select job.partition_id, job."offset"
            from queen.jobs_returned_v1(v_group.id, p_hash) as job
            where job.partition_id in (select queen.partitions_named_v1(p_queue_id, p_partition))
            union -- a first delivery
            select c_jobs, job."offset"
            from queen.jobs_open_v1(
                v_group.id, c_jobs, (v_position.cursor).jobs_floor,
                case when p_running then 'infinity' else now() end) as job
            where job.hash = p_hash
        ) as place (id, off)
        where not exists (
                  select
                  from queen.job_row_v1(v_group.id, place.id, place.off) as job
                  where job.due_at = 'infinity'
              );
        if v_places.ids is not null then
            changed :=
                changed
                    + (queen.job_change_v1(
                           'cancel', p_queue_id, v_name,
                           p_state => null,
                           p_source => 'log',
                           p_ids => v_places.ids,
                           p_numbers => v_places.offsets,
                           p_running => p_running)).changed;
        end if;
        -- 2c. Note the first offset at which a job without a hash may wait.
        scan_from := least(
            scan_from, v_position.committed + 1,
            (
                select job."offset"
                from queen.log_jobs job
                where job.group_id = v_group.id
                  and job.partition_id = c_jobs
                  and job."offset" between v_position.first and scan_below - 1
                  and (job.hash is null and job.due_at < 'infinity') is true
                order by job."offset"
                limit 1
            ));
    end loop;

    -- 3. If such jobs may wait, ask the worker to search their segments, unless it has done so.
    scan_id := case when p_found is null and scan_from < scan_below then c_jobs end;
end
$$;
