-- ack_unheld_v1: prepares a nack without a lease id, of a message that no live lease holds.
--
-- Parameters: p_cursor  locked; p_signal  the lowest nack; p_new  the last completed offset
--             p_offsets  of log_ack_resolve_v1; p_errors  of log_ack_by_hash_v1
-- Returns:    cursor   as if an expired lease held the ack's messages, so the usual rules apply
--             status   of the nack; NULL = it changes nothing
--             errors   p_errors, without "unstarted" if there is no delivery to take back
--             warning  for the client; NULL = none
-- Algorithm:  some clients fail each message of a batch in a call of its own. The first call ends
--             the lease. If the others counted too, they would use up the retries, and the dead
--             letter would skip messages that have failed only once. Nor may a nack end a message
--             outside the recorded batch, if that skips open ones: only within a batch does an ack
--             say that the consumer has finished the messages before its own.
-- Tables:     log_partitions (read)
-- Locks:      none
create or replace function queen.ack_unheld_v1(
    p_cursor queen.log_consumers,
    p_queue queen.queues,
    p_signal queen.ack_signal,
    p_new bigint,
    p_offsets bigint[],
    p_errors jsonb,
    p_now timestamptz,
    out cursor queen.log_consumers,
    out status text,
    out errors jsonb,
    out warning text
)
language plpgsql
as $$
declare
    c_options constant queen.options_in_force :=
        queen.options_in_force_v1(p_queue, p_cursor.consumer_group);
    c_steps_aside constant boolean :=
        (c_options.retry_mode = 'later' and not p_cursor.lease_conflated) is true;
    c_has_batch constant boolean := p_cursor.batch_end is not null
    and not queen.lease_is_retry_v1(p_cursor);
    c_before constant bigint := p_signal.offset - p_new - 1; -- open messages that are not named
    c_is_last constant boolean :=
        p_signal.status = 'failed'
        and queen.retry_budget_used_v1(p_queue, p_cursor, p_signal.offset) >= c_options.retry_limit;
    c_skips constant boolean :=
        (p_signal.status = 'dlq' or c_is_last)
        and c_before > 0
        and not c_steps_aside
        and not p_cursor.lease_conflated
        and p_signal.offset > (
            select partition.log_start
            from queen.log_partition_v1(p_cursor.partition_id) as partition
        );
    c_in_batch constant boolean := c_has_batch and p_signal.offset <= p_cursor.batch_end;
    c_reach constant int := 1000; -- a message that steps aside gives a row to each one before it
begin
    cursor := p_cursor;
    status := p_signal.status;
    errors := p_errors;

    -- Another message's failure has caused the next delivery already.
    if status <> 'dlq'
        and c_before > 0
        and not c_steps_aside
        and p_cursor.batch_end is null
        and p_cursor.batch_retry_count > 0
        and p_cursor.failed_offset > p_new
        and p_cursor.failed_offset <> p_signal.offset
    then
        status := null;
        warning :=
            'a nack without a leaseId was not counted: its message is delivered again '
            'anyway, with another one that has failed. Stop at the first failure';
        return;
    end if;

    -- The messages before it may have failed, or may never have been delivered.
    if not c_in_batch and (c_skips or c_steps_aside and c_before > c_reach) then
        status := null;
        warning :=
            'a nack without a leaseId was not counted, because open messages precede its '
            'message, which is still to be delivered';
        return;
    end if;
    if c_skips then
        warning :=
            'a nack without a leaseId has also completed the open messages before its '
            'message';
    end if;

    -- Stretch the last delivery over the messages of this ack.
    cursor.batch_end := greatest(
        coalesce(p_cursor.batch_end, p_cursor.released_end),
        (
            select max(place)
            from unnest(p_offsets) as place
            where not c_steps_aside or place <= p_new + c_reach + cardinality(p_offsets)
        ));
    if not c_has_batch then
        errors := p_errors - 'unstarted';
        cursor.worker_id := queen.uuid_v7_v1();
        select expired.lease_expires_at
        into cursor.lease_expires_at
        from queen.cursor_expired_v1(p_now) as expired;
        if (p_cursor.attempt_offset > p_cursor.committed) is not true then
            cursor.attempt_count := 0;
        end if;
    end if;
end
$$;
