-- why_partitions_v1: the state of one group in each of some partitions.
--
-- Returns:    a row for each partition in which the group has pending messages. It describes one
--             of the partition's entries in why_queue_v1: one that is failing, or else one that is
--             leased, or else the next.
--             failing: that message or its batch has failed, or a lease of it has expired
-- Tables:     those of why_cursors_v2, why_rows_v1, replay_first_v1 and maintenance_get_v1 (read)
-- Locks:      none
create or replace function queen.why_partitions_v1(
    p_queue queen.queues, p_group text, p_partition_ids uuid[], p_now timestamptz
)
returns table (
    partition_id uuid,
    state text,
    failing boolean,
    singly boolean,
    attempts int,
    last_error queen.nack_error
)
language sql stable
as $$
    select consumer.partition_id,
           queen.why_state_v1(
               p_group, (select maintenance.pop from queen.maintenance_get_v1() as maintenance),
               entry.reason,
               queen.why_duplicate_step_v1(entry.batch_end, entry.expiries, entry.last_error),
               expiring.crashing, entry.state),
           entry.failing and not queen.group_is_reader_v1(p_group),
           consumer.singly and consumer.unread > 0,
           entry.attempts, entry.last_error
    from queen.why_cursors_v2(p_queue.id, p_now, p_partition_ids, p_group) as consumer
    cross join lateral (
        select *
        from (
            -- 1. The first unread message.
            select false as is_row,
                   consumer.retries_used > 0
                   or consumer.expiries > 0
                   or consumer.state = 'lease_expired'
                   or (consumer.last_error)."offset" is not null as failing,
                   consumer.reason, consumer.attempts, consumer.last_error, consumer.state,
                   consumer.batch_end, consumer.expiries, consumer.expiries_since_late_ack,
                   consumer.isolating
            where consumer.unread > 0
            union all
            -- 2. The first of the open jobs and retries.
            select true as is_row, job.failing,
                   queen.why_row_reason_v1(
                       p_queue, p_group, job.reason, replay.paused_until, consumer.room),
                   job.attempts, job.last_error, job.state, job.batch_end, job.expiries,
                   job.expiries_since_late_ack, false as isolating
            from queen.why_rows_v1(
                     consumer.group_id, consumer.partition_id, consumer.jobs_floor, p_now,
                     p_offset => null, p_limit => 1) as job,
                 queen.replay_first_v1(
                     consumer.partition_id, p_group, consumer.jobs_floor) as replay
            where consumer.open > 0
        ) as candidate
        order by candidate.failing desc, (candidate.reason = 'leased') is true desc,
                 candidate.is_row
        limit 1
    ) as entry
    cross join lateral queen.why_crash_loop_v1(
        entry.batch_end, entry.expiries, entry.expiries_since_late_ack,
        entry.isolating) as expiring;
$$;
