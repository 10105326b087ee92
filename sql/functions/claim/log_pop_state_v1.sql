-- log_pop_state_v1: the row of log_pop_pending_v2 for one partition.
--
-- Parameters: p_estimate  a single pending message is taken to be stored, which saves reading its
--                 segment
-- Returns:    no row if all its messages are cleared
-- Algorithm:  a cursor that the cleanup has yet to delete or move counts as missing, so
--             log_pop_wait_v1 mends it first.
-- Tables:     log_partitions, log_consumers, log_segments, those of job_claimable_at_v1 and
--             replay_first_v1 (read)
-- Locks:      none
create or replace function queen.log_pop_state_v1(
    p_queue queen.queues,
    p_partition_id uuid,
    p_group text,
    p_now timestamptz,
    p_estimate boolean default false
)
returns table (
    partition_id uuid,
    queue_id uuid,
    claimable_at timestamptz,
    sure bigint,
    missing boolean,
    behind boolean,
    finished boolean,
    holder text,
    sizing queen.lease_sizing,
    ended_at timestamptz,
    released boolean,
    shelve_after timestamptz
)
language sql stable
as $$
    select partition.id as partition_id,
           partition.queue_id,
           case
               when state.jobs then queen.job_claimable_at_v1(partition.id, p_group, p_now)
               else least(
                       case
                           when oldest.created_at is not null
                               or (state.behind and state.leased)
                               or (state.retry_at is not null and retry.reason is not null)
                               then hold.ends_at
                       end,
                       case
                           when state.retry_at is not null and retry.reason is null
                               then greatest(
                                   state.retry_at,
                                   least(
                                       coalesce(consumer.released_at, state.retry_at),
                                       p_now - interval '1 microsecond'))
                       end)
           end as claimable_at,
           case
               when state.jobs then 0
               when state.retry_at < p_now
                   then 2147483647 -- a due retry fills any budget
               else case
                       when p_queue.delayed_processing = 0 then partition.last_offset
                       else oldest.end_offset
                   end - state.wanted + 1
           end as sure,
           consumer.partition_id is null as missing,
           state.behind,
           consumer.partition_id is not null
           and partition.last_offset < state.wanted
           and not state.leased
           and queen.log_is_quiet_v1(partition.last_write_at)
           and (consumer.jobs_floor < 'infinity') is not true
           and not queen.cursor_shows_pace_v1(row(consumer.*), p_now) as finished,
           case when state.leased then consumer.worker_id end as holder,
           consumer.sizing,
           coalesce(consumer.lease_expires_at, least(consumer.released_at, p_now)) as ended_at,
           consumer.batch_end is null as released,
           case
               when partition.name <> queen.job_partition_name_v1()
                   and p_queue.cleared_before is null
                   and queen.claim_pause_v1(p_queue, p_group) is null
                   and case
                       when state.leased
                           then consumer.lease_acquired_at < p_now - interval '1 second'
                           and (consumer.sizing).leased_at is null
                       else p_queue.window_buffer = 0
                           and state.retry_at is null -- so no push ends the hold
                           or queen.log_is_quiet_v1(partition.last_write_at)
                   end
                   then p_now + interval '1 second'
           end as shelve_after
    from queen.log_partition_v1(p_partition_id) as partition
    -- 1. Read the cursor, unless a removed group or a clear has left it behind.
    left join lateral queen.log_cursor_v1(partition.id, p_group) as consumer
        on case
            when p_group = any (p_queue.removed_groups)
                then consumer.epoch >= queen.log_group_id_v1(partition.queue_id, p_group)
            else true
        end
        and (p_queue.cleared_before is null
             or (consumer.committed < queen.log_cleared_upto_v1(partition.id)) is not true)
    -- 2. Find its next offset, and whether it is leased, behind or has a retry.
    cross join lateral (
        select greatest(consumer.committed + 1, partition.log_start) as wanted,
               queen.lease_is_live_v1(row(consumer.*), p_now) as leased,
               (partition.last_offset > consumer.committed) is true as behind,
               case
                   when (consumer.jobs_floor < 'infinity') is not true then null
                   when (queen.options_in_force_v1(p_queue, p_group)).retry_mode = 'later'
                       or queen.job_cursor_is_v1(partition.id, p_group)
                       then consumer.jobs_floor
                   else greatest(
                       consumer.jobs_floor,
                       (queen.replay_first_v1(partition.id, p_group, consumer.jobs_floor)).due_at)
               end as retry_at,
               partition.name = queen.job_partition_name_v1()
               and queen.job_cursor_is_v1(consumer.partition_id, p_group) as jobs
        offset 0
    ) as state
    -- 3. Read the segment of the oldest pending message, unless p_estimate saves that.
    left join lateral (
        select segment.created_at, segment.end_offset
        from queen.log_head_v1(partition.id, state.wanted) as segment
        where state.behind
          and not state.leased
          and not (p_estimate and state.wanted = partition.last_offset)
        offset 0
    ) as head on true
    cross join lateral (
        select case
                   when p_estimate and state.behind and state.wanted = partition.last_offset
                       then partition.last_created_at
                   else head.created_at
               end as created_at,
               case
                   when p_estimate and state.wanted = partition.last_offset
                       then partition.last_offset
                   else head.end_offset
               end as end_offset
    ) as oldest
    -- 4. Find what holds back new messages, and what holds back a retry.
    cross join lateral queen.claim_hold_v1(
        row(consumer.*), p_now, p_queue,
        partition.last_offset - state.wanted + 1,
        oldest.created_at) as hold
    -- No delay or window holds a retry.
    cross join lateral queen.claim_hold_v1(row(consumer.*), p_now, p_queue) as retry
    where (partition.epoch < p_queue.cleared_before) is not true;
$$;
