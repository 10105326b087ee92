-- lease_end_v1: ends a group's lease on one partition, on an admin's request. In Default, that
-- includes all its running jobs.
--
-- Parameters: p_partition  a name, or the partitionId of one job
--             p_ids        of change_ids_check_v1: only the leases that they mean
-- Returns:    ended        whether there was a live lease; NULL = no such queue, partition or group
--             redelivered  its messages that are not settled
-- Tables:     queues, log_catalog, log_groups, log_partitions (read), log_consumers (update), those
--             of change_ids_misfit_v1 and job_leases_expire_v1
-- Locks:      the log_consumers rows FOR UPDATE, then those of job_leases_expire_v1
create or replace function queen.lease_end_v1(
    p_group text,
    p_queue text,
    p_partition text,
    p_dry_run boolean,
    p_ids text,
    out ended boolean,
    out redelivered bigint
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_group_id bigint;
    v_ids uuid[];
    v_cursor queen.log_consumers;
    v_now timestamptz;
    v_rows bigint;
    v_offset bigint;
begin
    select g.id, array_agg(k.id), min(k.job)
    into v_group_id, v_ids, v_offset
    from queen.queues q
    join queen.log_groups g on g.queue_id = q.id and g.consumer_group = p_group
    cross join lateral queen.lease_partitions_named_v1(q.id, p_partition) as k
    where q.name = p_queue
    group by g.id;
    if coalesce(v_ids, '{}') = '{}' then
        select false, 0 -- a filtered group has had no match in this partition
        into ended, redelivered
        from queen.queues q, queen.log_catalog_named_v1(q.filter_of, p_partition)
        where q.name = p_queue;
        return;
    end if;
    ended := false;
    redelivered := 0;
    for v_cursor in
        select *
        from queen.log_cursors_lock_v1(v_ids, array_fill(p_group, array[cardinality(v_ids)]))
    loop
        continue when queen.change_ids_misfit_v1(
                p_ids, v_cursor.partition_id, p_group, v_offset) is not null;
        v_now := clock_timestamp();
        v_rows := case
            when v_cursor.jobs_floor is null then 0
            else queen.job_leases_expire_v1(v_cursor, v_group_id, p_dry_run, v_offset, p_ids)
        end;
        ended := ended or v_rows > 0;
        redelivered := redelivered + v_rows;
        continue when not queen.lease_is_live_v1(v_cursor, v_now);
        ended := true;
        select redelivered
            + queen.delivery_size_v1(v_cursor, greatest(v_cursor.committed + 1, p.log_start))
        into redelivered
        from queen.log_partition_v1(v_cursor.partition_id) as p;
        update queen.log_consumers c
        set (lease_expires_at) = (select * from queen.cursor_expired_v1(v_now)),
            shelved = queen.log_unshelve_v1(row(c.*))
        where not p_dry_run
          and c.partition_id = v_cursor.partition_id
          and c.consumer_group = p_group
          and c.generation = v_cursor.generation;
    end loop;
end
$$;
