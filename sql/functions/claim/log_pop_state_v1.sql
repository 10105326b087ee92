-- log_pop_state_v1: the row of log_pop_pending_v2 for one partition.
--
-- Parameters: p_estimate  a single pending message is taken to be stored, which saves reading its
--                 segment
-- Returns:    no row if all its messages are cleared
-- Algorithm:  a cursor that the cleanup has yet to delete or move counts as missing, so
--             log_pop_wait_v1 mends it first.
-- Tables:     log_partitions, log_consumers, log_segments, those of job_claimable_at_v1 (read)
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
    select p.id, p.queue_id,
           case
               when w.jobs then queen.job_claimable_at_v1(p.id, p_group, p_now)
               else least(
                       case
                           when h.created_at is not null
                               or (w.behind and w.leased)
                               or (w.retry_at is not null and retry.reason is not null)
                               then hold.ends_at
                       end,
                       case
                           when w.retry_at is not null and retry.reason is null
                               then greatest(
                                   w.retry_at,
                                   least(
                                       coalesce(c.released_at, w.retry_at),
                                       p_now - interval '1 microsecond'))
                       end)
           end,
           case
               when w.jobs then 0
               when w.retry_at < p_now then 2147483647
               else case
                       when p_queue.delayed_processing = 0 then p.last_offset
                       else h.end_offset
                   end - w.wanted + 1
           end,
           c.partition_id is null, w.behind,
           c.partition_id is not null
           and p.last_offset < w.wanted
           and not w.leased
           and queen.log_is_quiet_v1(p.last_write_at)
           and (c.jobs_floor < 'infinity') is not true
           and not queen.cursor_shows_pace_v1(row(c.*), p_now),
           case when w.leased then c.worker_id end, c.sizing,
           coalesce(c.lease_expires_at, least(c.released_at, p_now)),
           c.batch_end is null,
           case
               when p.name <> queen.job_partition_name_v1()
                   and p_queue.cleared_before is null
                   and queen.claim_pause_v1(p_queue, p_group) is null
                   and case
                       when w.leased
                           then c.lease_acquired_at < p_now - interval '1 second'
                           and (c.sizing).leased_at is null
                       else p_queue.window_buffer = 0
                           and w.retry_at is null -- so no push ends the hold
                           or queen.log_is_quiet_v1(p.last_write_at)
                   end
                   then p_now + interval '1 second'
           end
    from queen.log_partition_v1(p_partition_id) as p
    left join lateral queen.log_cursor_v1(p.id, p_group) as c
        on case
            when p_group = any (p_queue.removed_groups)
                then c.epoch >= queen.log_group_id_v1(p.queue_id, p_group)
            else true
        end
        and (p_queue.cleared_before is null
             or (c.committed < queen.log_cleared_upto_v1(p.id)) is not true)
    cross join lateral (
        select greatest(c.committed + 1, p.log_start) as wanted,
               queen.lease_is_live_v1(row(c.*), p_now) as leased,
               (p.last_offset > c.committed) is true as behind,
               case when c.jobs_floor < 'infinity' then c.jobs_floor end as retry_at,
               p.name = queen.job_partition_name_v1()
               and queen.job_cursor_is_v1(c.partition_id, p_group) as jobs
        offset 0
    ) as w
    left join lateral (
        select x.created_at, x.end_offset
        from queen.log_head_v1(p.id, w.wanted) as x
        where w.behind and not w.leased and not (p_estimate and w.wanted = p.last_offset)
        offset 0
    ) as head on true
    cross join lateral (
        select case
                   when p_estimate and w.behind and w.wanted = p.last_offset then p.last_created_at
                   else head.created_at
               end as created_at,
               case
                   when p_estimate and w.wanted = p.last_offset then p.last_offset
                   else head.end_offset
               end as end_offset
    ) as h
    cross join lateral queen.claim_hold_v1(
        row(c.*), p_now, p_queue, p.last_offset - w.wanted + 1, h.created_at) as hold
    -- no delay or window holds a retry
    cross join lateral queen.claim_hold_v1(row(c.*), p_now, p_queue) as retry
    where (p.epoch < p_queue.cleared_before) is not true;
$$;
