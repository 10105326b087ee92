-- partition_load_v2: what lies in a partition and how far it is consumed, by watermarks and
-- job_figures_v1.
--
-- Parameters: p_group  whose cursor counts; NULL = the lowest over all groups that are present
--             p_has_dead  false: the caller knows that it has no dead letters
-- Returns:    one row. dead and oldest cost look-ups, and only when they are asked for.
--             wanted      first offset not consumed
--             total       retained messages
--             pending     behind the cursor (without one: all that group 0 has not cancelled),
--                         leased ones included
--             processing  in live leases, at most pending
--             consumed    positions retired, over the groups that count
--             oldest      when the first pending message was pushed
--             retrying    with a retry that waits
--             ready       pending, and neither processing nor only waiting. It is 0 while a lease
--                         holds only deleted messages, because nothing else would show that hold.
--             open        with an open row
--             pausing     cursors in a retry pause; their first messages count as ready
-- Tables:     log_partitions, log_catalog, log_work, log_segments, those of log_cursors_v1,
--             cursor_is_absent_v1, job_figures_v1 and partition_set_aside_v1 (read)
-- Locks:      none
create or replace function queen.partition_load_v2(
    p_partition_id uuid, p_group text default null, p_has_dead boolean default true
)
returns table (
    queue_id uuid,
    partition_id uuid,
    partition text,
    created_at timestamptz,
    last_write_at timestamptz,
    newest timestamptz,
    last_offset bigint,
    log_start bigint,
    wanted bigint,
    total bigint,
    pending bigint,
    processing bigint,
    consumed bigint,
    dead bigint,
    oldest timestamptz,
    retrying bigint,
    ready bigint,
    open bigint,
    pushed bigint,
    pausing bigint
)
language sql stable
as $$
    select part.queue_id, part.id, queen.partition_label_v1(part.name), part.created_at,
           part.last_write_at,
           case when part.oldest_live_at is not null then part.last_created_at end as newest,
           part.last_offset, retained.log_start, cursors.wanted,
           greatest(part.last_offset - retained.log_start + 1, 0) as total,
           backlog.pending, backlog.processing,
           greatest(cursors.consumed - coalesce(jobs.unconsumed, 0), 0) as consumed,
           case
               when p_has_dead
                   then (
                       select catalog.dead
                           + (
                               select coalesce(sum(log_work.dead), 0)
                               from queen.log_work
                               where log_work.partition_id = part.id
                           )::bigint
                       from queen.log_catalog_v1(part.id) as catalog
                   )
               else 0
           end as dead,
           least(
               jobs.oldest,
               case
                   when part.last_offset >= cursors.wanted
                       then (
                           select segment.created_at
                           from queen.log_head_v1(
                               part.id, coalesce(jobs.head, cursors.wanted)) as segment
                       )
               end) as oldest,
           coalesce(jobs.retrying, 0) as retrying,
           case
               when cursors.holds_deleted or cursors.retry_leases > coalesce(jobs.running, 0) then 0
               else greatest(backlog.pending - backlog.processing - coalesce(jobs.waiting, 0), 0)
           end as ready,
           coalesce(jobs.open, 0) as open,
           part.last_offset + 1 - coalesce(part.resumed_offset, part.first_offset, 0) as pushed,
           cursors.pausing
    from queen.log_partition_v1(p_partition_id) as part
    -- 1. Find where the log starts. What a clear has yet to delete counts as gone.
    cross join lateral (
        select coalesce(cleared.upto + 1, part.log_start) as log_start
        from queen.log_cleared_v1(part.queue_id, part.id) as cleared
        offset 0
    ) as retained
    -- 2. Add up the cursors that count.
    cross join lateral (
        select greatest(min(consumer.committed) + 1, retained.log_start) as wanted,
               coalesce(
                   sum(
                       greatest(
                           (consumer.cursor).batch_end
                               - greatest(consumer.committed, part.log_start - 1),
                           0))
                       filter (
                           where queen.lease_is_live_v1(consumer.cursor, statement_timestamp())),
                   0)::bigint as leased,
               bool_or(
                   (consumer.cursor).batch_end between consumer.committed + 1 and part.log_start - 1
                   and queen.lease_is_live_v1(consumer.cursor, statement_timestamp())
               ) as holds_deleted,
               count(*)
                   filter (
                       where queen.lease_is_retry_v1(consumer.cursor)
                         and queen.lease_is_live_v1(consumer.cursor, statement_timestamp())
                   ) as retry_leases,
               coalesce(
                   sum((consumer.cursor).total_consumed)
                       filter (where not queen.group_is_filter_place_v1(consumer.consumer_group)),
                   0)::bigint as consumed,
               array_agg(consumer.group_id) as group_ids,
               array_agg(greatest(consumer.committed + 1, retained.log_start)) as heads,
               array_agg((consumer.cursor).jobs_floor) as floors,
               count(
                   (
                       select own.pausing
                       from queen.cursor_state_v1(
                           consumer.cursor, greatest(consumer.committed, retained.log_start - 1),
                           statement_timestamp()) as own
                   )) as pausing,
               count((consumer.cursor).jobs_floor) > 0 as has_rows,
               count((consumer.cursor).set_aside) > 0 as has_set_aside
        from queen.log_cursors_v1(row(part.*)) as consumer
        where case
                  when p_group is not null then consumer.consumer_group = p_group
                  else (
                      select not verdict.is_absent
                      from queen.cursor_is_absent_v1(
                          row(part.*), consumer.consumer_group, consumer.cursor) as verdict
                  )
              end
    ) as cursors
    -- 3. Count their rows of log_jobs. A job partition without a cursor counts those of group 0.
    left join lateral (
        select *
        from queen.job_figures_v1(
            part.id, coalesce(cursors.group_ids, '{0}'),
            coalesce(cursors.heads, array[cursors.wanted]), coalesce(cursors.floors, '{infinity}'))
        where cursors.has_rows or (cursors.group_ids is null and queen.job_partition_is_v1(part.id))
        offset 0
    ) as jobs on true
    -- 4. Combine the figures of the cursors and of the rows.
    cross join lateral (
        select combined.pending,
               least(cursors.leased + coalesce(jobs.running, 0), combined.pending) as processing
        from (
            select greatest(part.last_offset - cursors.wanted + 1, 0)
                + coalesce(jobs.pending, 0)
                - case
                    when cursors.has_set_aside
                        then queen.partition_set_aside_v1(
                            part.id, cursors.group_ids, cursors.wanted)
                    else 0
                end as pending
        ) as combined
    ) as backlog
    offset 0;
$$;
