-- why_queue_v1: why a queue's messages are not moving.
--
-- Parameters: p_queue
--             p_group, p_partition  select entries; '' = all. A job's partitionId selects that job.
--                                   The summary always covers the whole queue.
--             p_limit, p_offset     of the entries: failing ones first, then the oldest
--             p_metadata            a group's removal would delete its subscription too
-- Returns:    no row if the queue does not exist. Otherwise the summary, then a row for each cursor
--             with unread messages, and for each open job or retry.
--             entry: a JSON object. The other columns locate a cursor's head message; blob is NULL
--             once the rows before it hold 32 MiB.
-- Algorithm:  a group holds back the messages that every other group has consumed: in each
--             partition, its distance to the second slowest cursor.
--             The database knows nothing of polls, but a running consumer takes what is ready. So a
--             group is idle only if it has left a ready message alone for an hour, and has done
--             nothing else in that time, here or on a queue that comes first.
--             The hour starts again when maintenance, a pause or the window of a rate ends.
-- Tables:     those of why_cursors_v2, why_rows_v1, why_holds_back_v1, why_summary_v1,
--             why_removals_v1, why_outranked_v1, groups_idle_v1 and queue_load_v1;
--             consumer_groups_metadata, system_state (read)
-- Locks:      none
create or replace function queen.why_queue_v1(
    p_queue text,
    p_group text,
    p_partition text,
    p_limit int,
    p_offset int,
    p_metadata boolean default true
)
returns table (entry text, head bigint, created_at timestamptz, base_offset bigint, blob bytea)
language plpgsql stable
set work_mem = '32MB' set enable_seqscan = off set enable_bitmapscan = off
set plan_cache_mode = force_custom_plan
as $$
#variable_conflict use_column
declare
    c_blob_bytes constant bigint := 32 << 20;
    v_now constant timestamptz := clock_timestamp();
    c_quiet_since constant timestamptz := v_now - interval '1 hour';
    c_job constant uuid := queen.job_id_read_v1(p_partition);
    v_queue queen.queues;
    v_delivering_since timestamptz;
    v_maintenance record;
    v_load record;
begin
    select * into v_queue from queen.queues q where q.name = p_queue;
    if not found then
        return;
    end if;
    select * into v_maintenance from queen.maintenance_get_v1();
    select * into v_load from queen.queue_load_v1(array[v_queue.id]);
    v_delivering_since := case
        when v_maintenance.pop then v_now
        else (
                select s.updated_at
                from queen.system_state s
                where s.key = 'pop_maintenance_mode'
            )
    end;
    return query
    with cursors as materialized (
        select c.*,
               case
                   when row_number() over w = 1
                       and count(c.jobs_floor) over (partition by c.partition_id) = 0
                       then c.pending - lead(c.pending) over w
               end as holds_back
        from queen.why_cursors_v2(v_queue.id, v_now) as c
        window w as (partition by c.partition_id order by c.pending desc)
    ), summary as materialized (
        select *
        from queen.why_summary_v1(v_queue, exists (select from cursors c where c.retrying > 0))
    ), counted as (
        select c.consumer_group,
               1 as cursors,
               c.pending,
               least(c.pending, 1) as partitions_pending,
               c.leases, c.oldest, c.active_at, c.holds_back, c.lease_expires_at, c.ready_at,
               c.retrying, c.next_at
        from cursors c
        union all
        select i.consumer_group, i.cursors, i.pending, i.partitions_pending, null,
               case when i.pending > 0 then queen.queue_idle_oldest_v1(v_queue.id) end,
               i.active_at, null, null, null, null, null
        from queen.groups_idle_v1(v_queue.id) as i
        union all
        select g.consumer_group, 0, 0, 0, null, null, null, h.messages, null, null, null, null
        from (
            select c.partition_id
            from cursors c
            group by c.partition_id
            having count(*) > 1 and count(c.jobs_floor) > 0
        ) as k
        cross join lateral queen.why_holds_back_v1(k.partition_id) as h
        join queen.log_groups g on g.id = h.group_id
        union all -- a paused group is shown even if it has no cursor
        select p.name, 1, 0, 0, null, null, null, null, null, null, null, null
        from unnest(v_queue.paused_groups) as p (name)
    ), by_group as materialized (
        select c.consumer_group,
               sum(c.pending) as pending,
               sum(c.partitions_pending) as partitions_pending,
               coalesce(sum(c.leases), 0) as leases,
               min(c.oldest) as oldest,
               max(c.active_at) as active_at,
               coalesce(sum(c.holds_back), 0) as holds_back,
               sum(c.retrying) as retrying,
               min(c.next_at) as next_at,
               min(c.ready_at) is not null
               and c_quiet_since > greatest(
                   min(c.ready_at), max(c.active_at), max(c.lease_expires_at), v_delivering_since,
                   v_queue.reopened_at,
                   max(c.active_at) + queen.rate_window_v1(v_queue),
                   (
                       select m.created_at
                       from queen.consumer_groups_metadata m
                       where m.queue_id = v_queue.id and m.consumer_group = c.consumer_group
                   ))
               and not queen.why_outranked_v1(v_queue, c.consumer_group, c_quiet_since) as idle
        from counted c
        group by c.consumer_group
        having sum(c.cursors) > 0
    ), chosen as not materialized (
        select c.*,
               case
                   when p_partition <> c.partition then queen.job_offset_v1(c_job)
               end as only_offset
        from cursors c
        where c.pending > 0
          and p_group in ('', c.consumer_group)
          and (p_partition in ('', c.partition) or c.partition_id = queen.job_partition_v1(c_job))
    ), behind as materialized (
        select c.partition_id, c.partition, c.consumer_group, e.*, x.slow, x.crashing
        from chosen c
        cross join lateral (
            select false as is_row,
                   c.head,
                   c.unread as pending,
                   c.head_at as oldest,
                   c.attempts > (c.open = 0)::int
                   or c.retries_used > 0
                   or c.lease_expired
                   or c.expiries > 0 as failing,
                   c.attempts, c.retries_used, c.lease_expired, c.expiries, c.isolating,
                   c.expiries_since_late_ack, c.conflated, c.behind_retry, c.lease_id, c.batch_end,
                   c.batch_size, c.last_error, c.reason, c.leased_until, c.paused_until,
                   c.delayed_until, c.limited_until,
                   null::bytea as blob
            where c.unread > 0 and (c.head = c.only_offset) is not false
            union all
            select true, r.head, 1, r.oldest, r.failing, r.attempts, r.retries_used,
                   r.lease_expired, r.expiries, false, r.expiries_since_late_ack, false, false,
                   null, r.batch_end, 1, r.last_error,
                   coalesce(
                       nullif(r.reason, 'retry_pause'),
                       queen.claim_pause_v1(v_queue, c.consumer_group),
                       r.reason, c.room),
                   r.leased_until, r.paused_until, null, c.limited_until, r.blob
            from queen.why_rows_v1(
                c.group_id, c.partition_id, c.jobs_floor, v_now, c.only_offset,
                p_limit::bigint + p_offset) as r
            where c.open > 0
        ) as e
        cross join lateral queen.why_crash_loop_v1(
            e.batch_end, e.expiries, e.expiries_since_late_ack, e.isolating) as x
    ), page as (
        select b.*,
               row_number()
                   over (
                       order by b.failing desc, b.is_row, b.oldest, b.partition, b.consumer_group,
                                b.head) as place,
               queen.job_cursor_is_v1(b.partition_id, b.consumer_group) as is_job,
               case
                   when v_maintenance.pop then 'maintenance'
                   when b.reason in ('paused', 'group_paused') then b.reason
                   when queen.why_duplicate_step_v1(b.batch_end, b.expiries, b.last_error)
                       then 'duplicate_step'
                   when b.crashing then 'crash_loop'
                   when b.reason is not null then b.reason
                   when b.lease_expired then 'lease_expired'
                   when b.attempts > 0 then 'retrying'
                   else 'waiting'
               end as state
        from (
            select *
            from behind x
            order by x.failing desc, x.is_row, x.oldest, x.partition, x.consumer_group, x.head
            limit p_limit
            offset p_offset
        ) as b
    ), entries (place, entry, head, created_at, base_offset, blob) as (
        select 0,
               json_build_object(
                   'queue', queen.name_plain_v1(v_queue.name),
                   'pending', coalesce(v_load.pending, 0),
                   'deadLetters', coalesce(v_load.dead, 0),
                   'maintenance', json_build_object(
                       'push', v_maintenance.push,
                       'pop', v_maintenance.pop),
                   'paused', v_queue.paused is true,
                   'maxConcurrency', nullif(v_queue.max_concurrency, 0),
                   'rateLimit', v_queue.rate_limit,
                   'maxDeliveries', y.max_deliveries,
                   'maxSize', y.max_size,
                   'full', y.is_full,
                   'schedules', y.schedules,
                   'findings', y.findings,
                   'heldBackBy', (
                       select g.consumer_group
                       from by_group g
                       where g.pending > 0
                       order by g.pending desc, g.consumer_group
                       limit 1
                   ),
                   'groups', (
                       select coalesce(
                           json_agg(
                               queen.json_extend_v1(
                                   queen.json_extend_v1(
                                       json_build_object(
                                           'name', g.consumer_group,
                                           'queueMode', g.consumer_group = '__QUEUE_MODE__',
                                           'pending', g.pending,
                                           'partitionsPending', g.partitions_pending,
                                           'leases', g.leases,
                                           'oldestSeconds', queen.seconds_since_v1(g.oldest),
                                           'lastActiveAt', queen.time_text_v1(g.active_at)::json,
                                           'holdsBack', g.holds_back,
                                           'holdsRetention', (v_queue.retention_enabled
                                                              and v_queue.completed_retention_seconds
                                                                  > 0
                                                              and g.oldest
                                                                  < v_now
                                                                      - make_interval(
                                                                          secs => v_queue.completed_retention_seconds)) is true,
                                           'paused',
                                               (g.consumer_group
                                                    = any (v_queue.paused_groups)) is true,
                                           'idle', g.idle,
                                           'redeliveredIfRemoved', coalesce(r.redelivered, 0),
                                           'skippedIfRemoved', coalesce(r.skipped, 0),
                                           'removalExact', r.exact is not false),
                                       case
                                           when g.retrying > 0
                                               then json_build_object(
                                                   'waitingRetries', g.retrying,
                                                   'nextRetryAt',
                                                       queen.time_text_v1(g.next_at)::json)
                                       end),
                                   queen.group_losses_json_v1(v_queue.id, g.consumer_group))
                               order by g.pending desc,
                               g.consumer_group),
                           '[]')
                       from by_group g
                       left join queen.why_removals_v1(v_queue.id, p_metadata) as r
                       using (consumer_group)
                   ),
                   'total', case
                       when exists (select from chosen c where c.only_offset is not null)
                           then (select count(*) from behind)
                       else (select coalesce(sum(least(c.unread, 1) + c.open), 0) from chosen c)
                   end),
               null, null, null, null
        from summary y
        union all
        select g.place,
               queen.json_extend_v1(
                   queen.json_extend_v1(
                       json_build_object(
                           'partition', g.partition,
                           'consumerGroup', g.consumer_group,
                           'partitionId', case
                               when g.is_job then queen.job_id_v1(g.partition_id, g.head)
                               else g.partition_id
                           end,
                           'state', g.state,
                           'explanation', a.explanation,
                           'remedy', a.remedy,
                           'pending', g.pending,
                           'oldestSeconds', queen.seconds_since_v1(g.oldest),
                           'leasedUntil', queen.time_text_v1(g.leased_until)::json,
                           'pausedUntil', queen.time_text_v1(g.paused_until)::json,
                           'delayedUntil', queen.time_text_v1(g.delayed_until)::json,
                           'limitedUntil', queen.time_text_v1(g.limited_until)::json,
                           'attempts', g.attempts,
                           'retriesUsed', g.retries_used,
                           'retryLimit', v_queue.retry_limit,
                           'expiries', g.expiries,
                           'batchSize', g.batch_size,
                           'lastError', queen.nack_error_json_v1(g.last_error),
                           'suspects', case
                               when g.state = 'crash_loop'
                                   then json_build_object(
                                       'from', g.batch_end - g.batch_size + 1,
                                       'to', g.batch_end,
                                       'otherPartitions', l.others,
                                       'headOnly', l.head_only)
                           end),
                       case when g.slow then json_build_object('slowConsumer', true) end),
                   case
                       when g.is_job or g.is_row
                           then json_build_object(
                               'kind', case when g.is_job then 'job' else 'retry' end)
                   end),
               g.head, g.oldest, s.base_offset,
               case
                   when sum(length(s.blob)) over (order by g.place) - length(s.blob) < c_blob_bytes
                       then s.blob
               end
        from page g
        cross join lateral (
            select count(*) as others, count(*) = 0 and g.batch_end = g.head as head_only
            from cursors o
            where g.state = 'crash_loop'
              and o.lease_id = g.lease_id
              and o.partition_id <> g.partition_id
        ) as l
        left join queen.why_advice_v1() as a
            on a.state = g.state
                || case
                    when g.state = 'waiting'
                        and (
                            select y.idle from by_group y where y.consumer_group = g.consumer_group
                        )
                        then '/idle'
                    when g.behind_retry and g.state = 'leased' then '/retry'
                    when g.slow and g.state in ('leased', 'lease_expired') then '/slow'
                    when g.state <> 'crash_loop' then ''
                    when g.conflated then '/conflated'
                    when (select y.max_deliveries from summary y) is not null then '/limited'
                    when l.head_only then '/head'
                    else '/batch'
                end
        left join lateral (
            select g.head as base_offset, g.blob
            where g.blob is not null
            union all
            select x.base_offset, x.blob
            from queen.log_segments_at_v1(array[g.partition_id], array[g.head]) as x
            where g.blob is null
        ) as s on true
    )
    select e.entry::text, e.head, e.created_at, e.base_offset, e.blob
    from entries e
    order by e.place;
end
$$;
