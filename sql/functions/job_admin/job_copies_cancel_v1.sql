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
    v_at record;
    v_offset bigint;
    v_offsets bigint[];
    v_places record;
begin
    select c.changed
    into changed
    from (
             select array_agg(t.message_id) as ids,
                    array_agg(queen.job_number_v1(t.deliver_at)) as numbers
             from queen.queues q, queen.log_timers_pushed_v1(q.name, p_hash) as t
             where q.id = p_queue_id and t.partition = p_partition
         ) as w,
         queen.job_timers_change_v1('cancel', p_queue_id, w.ids, w.numbers) as c;
    select p.txns_start
    into scan_below
    from queen.log_partition_v1(c_jobs) as p;
    for v_name in
        select coalesce(p_group, g.consumer_group)
        from (select) as one
        left join queen.job_groups_v1(p_queue_id) as g on p_group is null
        order by 1
    loop
        v_group := queen.job_group_v1(p_queue_id, v_name);
        v_at := queen.job_position_v1(v_group, c_jobs, now());
        v_offsets := array[p_found];
        v_offset := v_at.last + 1;
        while v_offset is not null loop
            v_offset := queen.job_search_v1(c_jobs, p_hash, v_at.committed + 1, v_offset - 1);
            v_offsets := v_offsets || v_offset;
        end loop;
        select array_agg(u.id) as ids, array_agg(u.off) as offsets
        into v_places
        from (
            select c_jobs, o
            from unnest(v_offsets) as o
            where o is not null
            union
            select j.partition_id, j."offset"
            from queen.jobs_returned_v1(v_group.id, p_hash) as j
            where j.partition_id in (select queen.partitions_named_v1(p_queue_id, p_partition))
            union -- a first delivery
            select c_jobs, j."offset"
            from queen.jobs_open_v1(
                v_group.id, c_jobs, (v_at.cursor).jobs_floor,
                case when p_running then 'infinity' else now() end) as j
            where j.hash = p_hash
        ) as u (id, off)
        where not exists (
                  select
                  from queen.job_row_v1(v_group.id, u.id, u.off) as j
                  where j.due_at = 'infinity'
              );
        if v_places.ids is not null then
            changed :=
                changed
                    + (queen.job_change_v1(
                           'cancel', p_queue_id, v_name, null, 'log', v_places.ids,
                           v_places.offsets, p_running)).changed;
        end if;
        scan_from := least(
            scan_from, v_at.committed + 1,
            (
                select j."offset"
                from queen.log_jobs j
                where j.group_id = v_group.id
                  and j.partition_id = c_jobs
                  and j."offset" between v_at.first and scan_below - 1
                  and (j.hash is null and j.due_at < 'infinity') is true
                order by j."offset"
                limit 1
            ));
    end loop;
    scan_id := case when p_found is null and scan_from < scan_below then c_jobs end;
end
$$;
