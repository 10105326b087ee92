-- job_pausing_cancel_v1: cancels the message of job_pausing_v1, so that its partition goes on.
--
-- Parameters: p_cursor  locked; p_committed  of job_position_v1
-- Algorithm:  behind the next message, it is set aside, as by message_dead_letter_v3.
-- Tables:     log_jobs (insert), log_consumers (update), those of ack_advance_v1
-- Locks:      none; the caller holds the cursor
create or replace function queen.job_pausing_cancel_v1(
    p_group_id bigint, p_cursor queen.log_consumers, p_committed bigint, p_offset bigint,
    p_now timestamptz
)
returns void
language plpgsql
as $$
begin
    insert into queen.log_jobs (
        group_id, partition_id, "offset", due_at, ended_at, attempts, hash, last_error)
    values (
        p_group_id, p_cursor.partition_id, p_offset, 'infinity', p_now, p_cursor.attempt_count,
        case when p_cursor.retry_offset = p_offset then p_cursor.retry_hash end,
        case when (p_cursor.last_error)."offset" = p_offset then (p_cursor.last_error).error end)
    on conflict
    do nothing;
    if p_offset = p_committed + 1 then
        perform queen.ack_advance_v1(p_cursor, p_offset, p_now, p_completes => false);
        return;
    end if;
    update queen.log_consumers consumer
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
         committed, batch_retry_count, attempt_offset, attempt_count, expiries)
            = (select * from queen.cursor_reset_v1(p_now, consumer.committed)),
        set_aside = coalesce(consumer.set_aside, '{}')
            + queen.offsets_between_v1(p_offset, p_offset),
        last_change = nextval('queen.log_cursor_changes'),
        last_error = queen.nack_error_v1(consumer.last_error, p_offset),
        shelved = queen.log_unshelve_v1(row(consumer.*))
    where consumer.partition_id = p_cursor.partition_id
      and consumer.consumer_group = p_cursor.consumer_group
      and consumer.generation = p_cursor.generation;
end
$$;
