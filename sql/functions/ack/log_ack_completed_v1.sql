-- log_ack_completed_v1: many acks by hash whose items are all completed, in one statement.
--
-- Parameters: one element per ack, aligned, in order of arrival
--             p_pids, p_groups  the cursor
--             p_workers         lease id
--             p_hashes          distinct hashes, 16 bytes each
--             p_scopes          the caller's scope (scope_v1); '' = none
--             p_ends            the offset of the last hash, if the ack gives consecutive offsets;
--                               NULL = it gives none
-- Returns:    a row for each ack that advanced its cursor, with the effect that log_ack_by_hash_v1
--             would have had. Any other ack has changed nothing, and the caller passes it to that
--             function.
--             drained_at: the end of a released batch, if neither a message nor a retry follows it
-- Algorithm:  an ack advances when its lease is live and not conflated, and all its hashes lie in
--             the open part of the batch. A single hash is searched row by row, so an ack in turn
--             reads one row. Several are searched among the next c_reach messages. A further ack of
--             the same cursor advances only if it lies wholly behind the earlier ones. The update
--             skips a cursor that changed after it was read.
--             An ack with offsets advances only if each of its ids leads to the offset that it has.
-- Tables:     log_consumers (update), log_passed_ranges (insert), log_partitions, queues, those of
--             log_hashes_v1 (read)
-- Locks, in order: log_consumers FOR NO KEY UPDATE ascending by (partition_id, consumer_group).
--             Fails with 55P03 instead of waiting long, as log_ack_multi_v1 does. Then those of
--             log_renew_acked_v1.
create or replace function queen.log_ack_completed_v1(
    p_pids uuid[],
    p_groups text[],
    p_workers text[],
    p_hashes bytea[],
    p_scopes text[],
    p_ends bigint[] default null
)
returns table (ordinal int, released boolean, queue text, drained_at bigint)
language plpgsql
set lock_timeout = '200ms' set enable_seqscan = off set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan set enable_hashjoin = off set enable_mergejoin = off
set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_reach constant int := 1024;
    v_now constant timestamptz := clock_timestamp();
begin
    return query
    -- 1. Keep the acks that name their cursor's lease, in a queue that the caller owns.
    -- low is the first open offset, and head the start of the hash row that holds it.
    with leased as (
        select ack.*,
               consumer.place as row_place,
               consumer.committed, consumer.batch_end, consumer.attempt_offset,
               consumer.lease_expires_at, partition.queue_id,
               partition.last_offset, partition.low,
               coalesce(
                   (
                       select hash_row.base_offset
                       from queen.log_hashes_v1() hash_row
                       where hash_row.partition_id = ack.pid
                         and hash_row.base_offset <= partition.low
                       order by hash_row.base_offset desc
                       limit 1
                   ),
                   partition.low) as head
        from unnest(p_pids, p_groups, p_workers, p_hashes, p_scopes)
            with ordinality as ack (pid, consumer_group, worker, hashes, scope, ord)
        cross join lateral (
            select log_consumers.ctid as place,
                   log_consumers.worker_id, log_consumers.committed, log_consumers.batch_end,
                   log_consumers.attempt_offset, log_consumers.lease_expires_at
            from queen.log_consumers
            where log_consumers.partition_id = ack.pid
              and log_consumers.consumer_group = ack.consumer_group
            order by log_consumers.generation desc
            limit 1
        ) as consumer
        cross join lateral (
            select stored.queue_id, stored.last_offset,
                   greatest(consumer.committed + 1, consumer.attempt_offset) as low
            from queen.log_partition_v1(ack.pid) as stored
            limit 1
        ) as partition
        where case
                  when consumer.worker_id is distinct from ack.worker then false
                  when ack.scope <> '' then queen.scope_owns_as_v1(ack.scope, ack.pid)
                  else (
                          select queen.name_tenant_v1(queues.name) = queen.tenant_default_v1()
                          from queen.queues
                          where queues.id = partition.queue_id
                      )
              end
    ),
    -- 2. Find the lowest and highest offset that each ack names.
    resolved as (
        select leased.*, located.lowest, located.highest,
               coalesce(
                   max(located.highest)
                       over (
                           partition by leased.pid, leased.consumer_group
                           order by leased.ord rows between unbounded preceding and 1 preceding),
                   leased.low - 1) as before
        from leased
        cross join lateral (
            (
                -- 2a. One hash: search row by row, and stop at the first match.
                select hit.start + hit.place / 16 as lowest, hit.start + hit.place / 16 as highest,
                       true as consecutive
                from (
                    select greatest(hash_row.base_offset, leased.low) as start,
                           position(
                               leased.hashes in substring(
                                   hash_row.hashes
                                   from 16 * (leased.low - hash_row.base_offset)::int + 1)) as place
                    from queen.log_hashes_v1() hash_row
                    where length(leased.hashes) = 16
                      and hash_row.partition_id = leased.pid
                      and hash_row.base_offset between leased.head and leased.batch_end
                    order by hash_row.base_offset
                    offset 0
                ) as hit
                where hit.place % 16 = 1
                limit 1
            )
            union all
            -- 2b. Several hashes: all must be among the next c_reach messages.
            select min(hit.start + hit.place / 16), max(hit.start + hit.place / 16),
                   min(hit.place - hit.first_byte) = max(hit.place - hit.first_byte)
            from (
                select ahead.start, wanted.first_byte,
                       position(
                           substring(leased.hashes from wanted.first_byte for 16)
                           in ahead.hashes) as place
                from (
                    select greatest(min(hash_row.base_offset), leased.low) as start,
                           string_agg(
                               substring(
                                   hash_row.hashes
                                   from 16 * (leased.low - hash_row.base_offset)::int + 1
                                   for 16 * c_reach),
                               '' order by hash_row.base_offset) as hashes
                    from queen.log_hashes_v1() hash_row
                    where hash_row.partition_id = leased.pid
                      and hash_row.end_offset >= leased.low
                      and hash_row.base_offset
                          between leased.head and least(leased.batch_end, leased.low + c_reach)
                    -- Restored rows may have gaps between them.
                    having sum(hash_row.end_offset - hash_row.base_offset + 1)
                              = max(hash_row.end_offset) - min(hash_row.base_offset) + 1
                ) as ahead
                -- If they are just the next ones, in order, the first and the last stand for all.
                cross join generate_series(
                    1, length(leased.hashes),
                    case
                        when substring(ahead.hashes for length(leased.hashes)) = leased.hashes
                            then greatest(length(leased.hashes) - 16, 16)
                        else 16
                    end) as wanted (first_byte)
                where length(leased.hashes) > 16
                offset 0
            ) as hit
            having every(hit.place % 16 = 1)
        ) as located
        where located.highest <= leased.batch_end
          and (p_ends[leased.ord] is null
               or (located.consecutive and located.highest = p_ends[leased.ord]))
    ),
    -- 3. Merge the acks of each cursor and move it. The lease ends if the batch is complete.
    advanced as (
        update queen.log_consumers consumer
        set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
             committed, batch_retry_count, attempt_offset, attempt_count, total_consumed,
             released_worker, released_from, released_end, released_upto, released_signal,
             released_offset, released_leased_at, released_head)
                = (
                    select *
                    from queen.cursor_released_v1(
                        row(consumer.*), v_now, acked.worker, acked.before + 1, acked.upto,
                        acked.upto - consumer.committed)
                    where not acked.open
                    union all
                    select consumer.batch_end, consumer.worker_id, consumer.lease_expires_at,
                           consumer.lease_acquired_at, consumer.handoff_from,
                           v_now as released_at, -- as in cursor_acked_v1
                           acked.upto, consumer.batch_retry_count, consumer.attempt_offset,
                           consumer.attempt_count,
                           consumer.total_consumed + acked.upto - consumer.committed,
                           consumer.released_worker, consumer.released_from, consumer.released_end,
                           consumer.released_upto, consumer.released_signal,
                           consumer.released_offset, consumer.released_leased_at,
                           consumer.released_head
                    where acked.open
                ),
            last_change = case
                when acked.open then consumer.last_change
                else nextval('queen.log_cursor_changes')
            end,
            completed = consumer.completed + queen.cursor_completes_v1(row(consumer.*), acked.upto),
            last_error = queen.nack_error_v1(consumer.last_error, acked.upto),
            generation = queen.generation_after_v1(consumer.generation, consumer.total_consumed),
            shelved = queen.log_unshelve_v1(row(consumer.*))
        from (
            select resolved.pid, resolved.consumer_group, resolved.worker, resolved.row_place,
                   resolved.committed, resolved.batch_end, resolved.queue_id,
                   max(resolved.highest) as upto,
                   max(resolved.highest) < resolved.batch_end as open,
                   coalesce(
                       (array_agg(resolved.highest order by resolved.ord desc))[2],
                       min(resolved.low) - 1) as before,
                   min(resolved.low) as low,
                   min(resolved.attempt_offset) as attempt_offset,
                   string_agg(resolved.hashes, '') as named,
                   min(resolved.lease_expires_at) as expires_at,
                   array_agg(resolved.ord) as ords,
                   max(resolved.ord) as last,
                   max(resolved.last_offset) as last_offset
            from resolved
            where resolved.lowest > resolved.before
            group by resolved.pid, resolved.consumer_group, resolved.worker, resolved.row_place,
                     resolved.committed, resolved.batch_end, resolved.queue_id
            order by resolved.pid, resolved.consumer_group
        ) as acked
        where consumer.ctid = acked.row_place
          and consumer.committed = acked.committed
          and consumer.batch_end = acked.batch_end
          and queen.lease_is_held_v1(consumer, acked.worker, clock_timestamp())
          and not consumer.lease_conflated
        returning acked.ords, acked.last, acked.open, acked.queue_id, acked.pid,
                  acked.consumer_group, acked.worker, (consumer.sizing).renew_at,
                  case
                      when acked.upto = acked.last_offset and consumer.jobs_floor is null
                          then acked.upto
                  end as drained_at,
                  case
                      -- Record the range if the acks passed messages without naming them.
                      when acked.upto - acked.low + 1 > length(acked.named) / 16
                          then queen.log_passed_range_add_v1(
                              acked.pid, acked.consumer_group, acked.worker, acked.expires_at,
                              acked.low, acked.upto, acked.named,
                              acked.attempt_offset, acked.batch_end)
                  end
    )
    -- 4. Return a row for each ack. The filter keeps every row, and renews the leases that are due.
    select ack.ord::int as ordinal,
           not advanced.open and ack.ord = advanced.last as released,
           case
               when not advanced.open
                   then (select queues.name from queen.queues where queues.id = advanced.queue_id)
           end as queue,
           advanced.drained_at
    from advanced
    cross join unnest(advanced.ords) as ack (ord)
    where (
              select queen.log_renew_acked_v1(
                  array_agg(due.pid), array_agg(due.consumer_group), array_agg(due.worker))
              from advanced due
              where due.renew_at < v_now
          ) is not false;
end
$$;
