-- ack_in_order_v2: applies resolved acks to a cursor whose failures are retried in order.
--
-- Parameters: p_row     the locked cursor
--             p_queue   needed only for a nack
--             p_cursor  what counts as committed for this ack
--             p_new     the last offset that is completed
--             p_worker, p_errors  as of log_ack_by_hash_v1; p_hashes  names of log_ack_resolve_v1
-- Returns:    p_result, the answer of log_ack_by_hash_v1 so far, with the outcome added
-- Tables:     log_consumers (update), log_failures, log_passed_ranges, count_changes (insert),
--             log_partitions, log_groups (read)
-- Locks:      none; the caller holds the cursor
create or replace function queen.ack_in_order_v2(
    p_row queen.log_consumers,
    p_queue queen.queues,
    p_worker text,
    p_hashes bytea[],
    p_errors jsonb,
    p_cursor bigint,
    p_new bigint,
    p_signal queen.ack_signal,
    p_now timestamptz,
    p_result jsonb
)
returns jsonb
language plpgsql
as $$
declare
    v_delay constant interval := make_interval(
        secs => (p_errors -> 'delays' -> (p_signal.hashes ->> 0))::float8);
    v_pause interval := '0';
    v_passed bigint; -- the last offset that this call completes
    v_limit int;
    v_dlq_on boolean;
begin
    -- 1. For a failure, read the group's retry limit and the retries that the message has used.
    if p_signal.status in ('failed', 'dlq') then
        -- A repeat before the dead letter is filed is no new failure.
        if p_row.handoff_from is null or p_row.failed_offset is distinct from p_signal.offset then
            insert into queen.count_changes (group_id, failed)
            select reader.id, 1 from queen.log_group_v1(p_queue.id, p_row.consumer_group) as reader;
        end if;
        v_limit := (queen.options_in_force_v1(p_queue, p_row.consumer_group)).retry_limit;
        v_dlq_on := p_queue.dead_letter_queue or p_queue.dlq_after_max_retries;
        p_row.batch_retry_count := queen.retry_budget_used_v1(p_queue, p_row, p_signal.offset);
        p_row.failed_offset := p_signal.offset;
    end if;

    -- 2. Record the range if the ack settles messages of a live lease without naming them.
    v_passed := case
        when p_signal.status = 'failed' and p_row.batch_retry_count >= v_limit and not v_dlq_on
            then p_signal.offset - 1
        else p_new
    end;
    if v_passed - p_cursor > p_signal.named
        and not p_row.lease_conflated
        and queen.lease_is_live_v1(p_row, p_now)
    then
        perform queen.log_passed_range_add_v1(
            p_row.partition_id, p_row.consumer_group, p_row.worker_id, p_row.lease_expires_at,
            p_cursor + 1, v_passed,
            (select string_agg(hash, '') from unnest(p_hashes) as hash),
            p_row.attempt_offset, p_row.batch_end);
    end if;

    -- 3. For a dead letter, commit the messages before it. The lease stays until it is filed.
    if p_signal.status = 'dlq'
        or (p_signal.status = 'failed' and p_row.batch_retry_count >= v_limit and v_dlq_on)
    then
        update queen.log_consumers consumer
        set committed = p_new,
            total_consumed = consumer.total_consumed + p_new - p_row.committed,
            completed = consumer.completed + queen.cursor_completes_v1(p_row, p_new),
            consumption = queen.cursor_consumption_v1(
                p_row, p_now, p_new - p_row.committed, p_new > p_row.committed),
            handoff_from = p_cursor + 1,
            batch_retry_count = p_row.batch_retry_count,
            failed_offset = p_row.failed_offset,
            shelved = queen.log_unshelve_v1(row(consumer.*))
        where consumer.partition_id = p_row.partition_id
          and consumer.consumer_group = p_row.consumer_group
          and consumer.generation = p_row.generation;
        return p_result
            || jsonb_build_object(
                'dlq', true,
                'off', p_signal.offset,
                'dlqHashes', p_signal.hashes);
    end if;

    -- 4. Apply any other outcome. An ack that completes only part of the batch keeps the lease.
    if p_signal.status = 'failed' and p_row.batch_retry_count >= v_limit then
        p_new := p_signal.offset;
        p_signal.status := 'dropped';
        insert into queen.log_failures values (p_row.partition_id);
        p_result := p_result || jsonb_build_object('dropped', true, 'off', p_signal.offset);
    elsif p_signal.status = 'failed' then
        if p_signal.offset < (
                select partition.log_start
                from queen.log_partition_v1(p_row.partition_id) as partition
            )
        then
            p_row.batch_retry_count := 0; -- retention has deleted the message, so no retry follows
        else
            v_pause := queen.retry_pause_v1(
                p_queue, p_row.consumer_group, p_signal.status, p_row.batch_retry_count, v_delay,
                p_is_row => false);
            p_row.batch_retry_count := p_row.batch_retry_count + 1;
        end if;
    elsif p_signal.status = 'retry' then
        if p_signal.offset >= (
                select partition.log_start
                from queen.log_partition_v1(p_row.partition_id) as partition
            )
        then
            v_pause := queen.retry_pause_v1(
                p_queue, p_row.consumer_group, p_signal.status, p_row.batch_retry_count, v_delay,
                p_is_row => false);
        end if;
        -- A batch has one count, so the attempt stands if an open message before this one may have
        -- run.
        if queen.ack_is_unstarted_v1(p_errors, p_signal.hashes ->> 0, p_signal.status)
            and (p_signal.offset = p_new + 1 or p_row.lease_conflated)
        then
            p_row.attempt_count := greatest(p_row.attempt_count - 1, 0);
        end if;
    elsif p_signal.status is null and p_new >= p_row.batch_end then
        if p_row.lease_conflated then
            p_result := p_result || jsonb_build_object('conflated', p_new - p_row.committed - 1);
        end if;
    elsif p_signal.status is null then
        perform queen.ack_advance_v1(p_row, p_new, p_now);
        return p_result;
    end if;

    -- 5. Move the cursor and end the lease.
    perform queen.ack_release_v1(
        p_row, p_worker, p_cursor, p_new, p_signal.status, p_signal.offset,
        case
            when p_signal.status is not null
                then coalesce(p_errors ->> (p_signal.hashes ->> 0), p_errors ->> '')
        end,
        p_now, v_pause);
    if p_signal.status = 'dropped' then
        perform queen.given_up_add_v1(
            p_row.partition_id, p_row.consumer_group, array[p_signal.offset]);
    end if;
    if p_queue.lease_scope = 'message'
        and (p_signal.status = 'failed' or v_pause > '0')
        and not p_row.lease_conflated
    then
        perform queen.ack_retry_note_v1(
            p_row, p_signal.offset,
            queen.ack_is_unstarted_v1(p_errors, p_signal.hashes ->> 0, p_signal.status) is true);
    end if;
    return p_result || jsonb_build_object('leaseReleased', true);
end
$$;
