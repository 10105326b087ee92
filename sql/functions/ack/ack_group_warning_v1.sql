-- ack_group_warning_v1: the warning for a refused ack whose lease belongs to another group.
--
-- Parameters: p_id  a partitionId as clients send it; p_group  the group that the ack names
--             p_leases  its lease ids. If it has none and its group is unknown, any lease counts.
-- Returns:    NULL if there is no such lease, or the caller may not see the partition
-- Algorithm:  a confined caller learns the group's name only by showing its lease id.
-- Tables:     log_catalog, log_groups, log_consumers, log_jobs (read)
-- Locks:      none
create or replace function queen.ack_group_warning_v1(p_id uuid, p_group text, p_leases text[])
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_partition_id constant uuid := queen.job_partition_v1(queen.scope_partition_v1(p_id));
    c_queue_id constant uuid := (select queue_id from queen.log_catalog_v1(c_partition_id));
    c_any constant boolean :=
        '' = all (p_leases) and queen.log_group_id_v1(c_queue_id, p_group) is null;
    v_owner text;
begin
    -- A job's lease is in its row, and any other in the cursor.
    select other.consumer_group
    into v_owner
    from queen.log_groups as other
    left join lateral queen.log_cursor_v1(c_partition_id, other.consumer_group) as cursor on true
    left join lateral queen.job_row_v1(other.id, c_partition_id, queen.job_offset_v1(p_id)) as job
        on job.leased_at is not null
    where other.queue_id = c_queue_id
      and other.consumer_group <> p_group
      and (coalesce(job.worker_id collate "default", cursor.worker_id) = any (p_leases)
           or c_any and num_nonnulls(job.worker_id, cursor.worker_id) > 0)
    limit 1;
    if found and c_any and queen.scope_queues_v1() is not null then
        return 'the lease belongs to another consumer group: send the consumerGroup of the pop';
    elsif v_owner = '__QUEUE_MODE__' then
        return 'the lease belongs to no consumer group: leave consumerGroup out of the ack';
    end if;
    return 'the lease belongs to the consumer group "' || left(v_owner, 128)
            || '": send that as the ack''s consumerGroup';
end
$$;
