-- log_spare_v1: takes a partition off retention's list, if its oldest segment is due and
-- retentionKeepLast spares it (README.md).
--
-- Parameters: p_before  a segment is due if it is older than this
--             p_if_consumed  and, as under completedRetentionSeconds, its surplus is consumed
-- Returns:    whether it did; false also if another call holds the partition
-- Algorithm:  it looks without the lock first, so that no push waits unless there is work.
-- Tables:     queues, log_segments (read), log_partitions, log_catalog (update), log_spared
--             (upsert)
-- Locks, in order: log_partitions FOR NO KEY UPDATE SKIP LOCKED, its log_catalog row
create or replace function queen.log_spare_v1(
    p_partition_id uuid, p_before timestamptz, p_if_consumed boolean default false
)
returns boolean
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_is_locked boolean := false;
    v_oldest record;
begin
    loop
        select part.queue_id,
               part.oldest_live_at,
               queue.retention_keep_last as keep_last,
               part.last_offset + 1 - queue.retention_keep_last as first_spared,
               head.base_offset + queue.retention_keep_last <= part.last_offset as has_surplus,
               coalesce(
                   queen.log_spared_until_v1(
                       head.base_offset, part.last_offset, queue.retention_keep_last),
                   queen.log_spared_until_v1(
                       head.end_offset, part.last_offset, queue.retention_keep_last))
                   as spared_until
        into v_oldest
        from queen.log_partition_v1(p_partition_id) as part,
             queen.log_queue_of_v1(p_partition_id) as queue,
             queen.log_head_v1(p_partition_id, 0) as head
        where part.oldest_live_at < p_before;
        if v_oldest.spared_until is null then
            return false;
        end if;
        if p_if_consumed and v_oldest.has_surplus then
            if not queen.log_surplus_is_consumed_v1(p_partition_id, v_oldest.first_spared) then
                return false;
            end if;
        end if;
        exit when v_is_locked;
        v_is_locked := queen.log_partitions_lock_v1(array[p_partition_id], false) <> '{}';
        if not v_is_locked then
            return false;
        end if;
    end loop;

    -- This update comes first, because its trigger acts on the earlier spared_until.
    update queen.log_partitions part
    set spared_until = v_oldest.spared_until
    where part.ctid = (select place from queen.log_partition_row_v1(p_partition_id));

    -- The step of the other rule may have spared the partition since this one made its list.
    insert into queen.log_spared (partition_id, queue_id, oldest_live_at, keep_last, has_surplus)
    values (p_partition_id, v_oldest.queue_id, v_oldest.oldest_live_at, v_oldest.keep_last,
            v_oldest.has_surplus)
    on conflict (partition_id)
    do update
    set keep_last = excluded.keep_last, has_surplus = excluded.has_surplus;

    update queen.log_catalog catalog
    set oldest_live_at = null
    where catalog.id = p_partition_id;
    return true;
end
$$;
