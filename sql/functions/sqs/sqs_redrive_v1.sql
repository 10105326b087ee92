-- sqs_redrive_v1: completes a leased message and stores its copy in another queue, both or neither.
--
-- Parameters: p_segments, p_blobs  one segment with the copy, which keeps the transaction id
--             p_target  a stored name. It must belong to the caller's tenant, but a queues claim
--                 does not apply.
--             p_label   the copy's partition, unless the target is a job queue
--             p_partition_id, p_offset, p_lease  as the pop has delivered them
-- Returns:    outcome   moved, missing (there is no such target), denied (by its
--                 RedriveAllowPolicy), full (by its maxSize) or lost (the lease has ended)
--             copy_partition, copy_partition_id, copy_offset  if it has moved
-- Algorithm:  the copy skips deduplication. The ack ends the lease, so a repeat of the call stores
--             nothing.
--             It names a row of log_jobs or a whole batch, so it needs no hashes that may be
--             purged.
-- Tables:     queues, log_groups (read), flow_jobs (update), count_changes (insert), those of the
--             functions called
-- Locks, in order: those of queue_room_take_v1, its row of flow_jobs, those of
--             sqs_partitions_lock_v1 and log_transaction_acks_v2
create or replace function queen.sqs_redrive_v1(
    p_segments queen.segments,
    p_blobs bytea[],
    p_target text,
    p_label text,
    p_partition_id uuid,
    p_offset bigint,
    p_lease text,
    out outcome text,
    out copy_partition text,
    out copy_partition_id uuid,
    out copy_offset bigint
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_ack constant queen.cursor_acks := (1,
                                         queen.scope_partition_v1(p_partition_id),
                                         '__QUEUE_MODE__', p_lease, p_offset, 1,
                                         p_segments.hashes[1], 'c', null);
    v_ids uuid[];
    v_sqs jsonb;
begin
    select queen.spread_partition_v1(
        q.name, case when q.lease_scope = 'message' then 'Default' else p_label end,
        p_segments.hashes[1]),
        q.sqs
    into copy_partition, v_sqs
    from queen.queues q
    where q.name = p_target and queen.name_tenant_v1(q.name) = queen.scope_tenant_v1();
    if not found then
        outcome := 'missing';
    elsif not queen.sqs_redrive_is_allowed_v1(
            v_sqs,
            (select s.name from queen.log_queue_of_v1(queen.job_partition_v1(p_partition_id)) as s))
    then
        outcome := 'denied';
    elsif not queen.queue_room_take_v1(array[p_target], p_segments.counts, '{0}', '{}', '{}') then
        outcome := 'full';
    else
        update queen.flow_jobs f
        set redriven = true
        where f.partition_id = queen.job_partition_v1(p_partition_id) and f."offset" = p_offset;
        v_ids := queen.sqs_partitions_lock_v1(
            queen.segments_by_name_v1(
                array[p_target], array[copy_partition], p_segments.counts, p_segments.hashes));
        perform queen.log_transaction_acks_v2(array[p_lease], array[c_ack], null, false, false);
        -- The ack has counted the message as completed, but it is a dead letter.
        insert into queen.count_changes (group_id, messages)
        select reader.id, -1
        from queen.log_catalog_v1(queen.job_partition_v1(p_partition_id)) as catalog,
             queen.log_group_v1(catalog.queue_id, c_ack.consumer_group) as reader;
        select 'moved', v_ids[1], a.base_offset
        into strict outcome, copy_partition_id, copy_offset
        from queen.log_allocate_v1(
            queen.segments_by_id_v1(v_ids, p_segments.counts, p_segments.hashes), p_blobs,
            null) as a;
    end if;
exception when sqlstate 'QT002' then
    outcome := 'lost';
end
$$;
