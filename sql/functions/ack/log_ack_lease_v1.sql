-- log_ack_lease_v1: log_ack_multi_v2, where an ack that ends its lease can lease the next message
-- in the same update.
--
-- Parameters: as of log_ack_multi_v2, and aligned with them:
--             p_next_workers, p_next_queues, p_next_seconds  the next pop's lease id, queue and
--                 leaseSeconds; NULL id = none
--             p_most_bytes  of the next message's blob and partition name together
-- Returns:    a row for each ack that advanced its cursor. The other columns are NULL unless the
--             next message was leased, and then as of log_pop_one_v1.
-- Algorithm:  the next lease needs a plain claim (claim_is_plain_v1) and a small segment. An ack
--             that would get one is left out if it does not end its batch, or if the cursor
--             remembers more than a plain first delivery, or has a due retry.
--             Starting this plan takes a third longer, so acks that no pop follows have their own
--             function.
-- Tables:     log_consumers (update), log_partitions, log_segments, those of log_plain_claim_v1
--             (read)
-- Locks:      as log_ack_multi_v2
create or replace function queen.log_ack_lease_v1(
    p_pids uuid[],
    p_groups text[],
    p_workers text[],
    p_ends bigint[],
    p_counts int[],
    p_before int[],
    p_next_workers text[],
    p_next_queues text[],
    p_next_seconds int[],
    p_most_bytes int
)
returns table (
    ordinal int,
    partition text,
    lease_seconds int,
    base_offset bigint,
    created_at timestamptz,
    blob bytea,
    more boolean
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_small constant int := 65536; -- bytes of messages that the worker may have to unpack
    v_now constant timestamptz := clock_timestamp();
begin
    return query
    -- 1. Move each cursor whose lease is held, and lease its next message if there is one to offer.
    with advanced as (
        update queen.log_consumers consumer
        set committed = ack.upto,
            total_consumed = consumer.total_consumed + p_counts[ack.ord],
            (batch_end, worker_id, lease_expires_at, lease_acquired_at, attempt_offset,
             attempt_count, handoff_from, released_at, batch_retry_count, released_worker,
             released_from, released_end, released_upto, released_signal, released_offset,
             released_leased_at, released_head)
                = (
                    select *
                    from queen.cursor_acked_v1(
                        row(consumer.*), v_now, ack.upto, ack.next_worker,
                        next_message.lease_seconds)
                ),
            last_change = case
                when ack.upto < consumer.batch_end then consumer.last_change
                else nextval('queen.log_cursor_changes')
            end,
            completed = consumer.completed + queen.cursor_completes_v1(consumer, ack.upto),
            last_error = queen.nack_error_v1(consumer.last_error, ack.upto),
            generation = queen.generation_after_v1(consumer.generation, consumer.total_consumed),
            shelved = queen.log_unshelve_v1(consumer)
        from (
            select input.pid, input.ord::int,
                   p_groups[input.ord] as consumer_group,
                   p_ends[input.ord] as upto,
                   p_next_workers[input.ord] as next_worker
            from unnest(p_pids) with ordinality as input (pid, ord)
            order by input.pid, consumer_group, ord
        ) as ack
        cross join lateral queen.log_cursor_row_v1(ack.pid, ack.consumer_group) as cursor_row
        -- Find the next message, if a pop waits and its segment is small.
        left join lateral (
            select stored.name as partition,
                   claim.lease_seconds, segment.base_offset, segment.created_at, segment.blob,
                   stored.last_offset > ack.upto + 1 as more
            from queen.log_partition_span_v1(ack.pid) as stored
            cross join lateral queen.log_plain_claim_v1(
                stored.queue_id, p_next_queues[ack.ord], ack.consumer_group,
                p_next_seconds[ack.ord]) as claim
            cross join lateral (
                select log_segments.base_offset, log_segments.end_offset, log_segments.created_at,
                       log_segments.blob
                from queen.log_segments
                where log_segments.partition_id = ack.pid
                  and log_segments.base_offset <= ack.upto + 1
                order by log_segments.base_offset desc
                limit 1
            ) as segment
            where ack.next_worker is not null
              and stored.log_start <= ack.upto + 1
              and segment.end_offset > ack.upto
              and segment.created_at <= v_now
              and length(segment.blob) + octet_length(stored.name) <= p_most_bytes
              and queen.log_segment_size_v1(segment.blob) < c_small
            offset 0
        ) as next_message on true
        where consumer.ctid = cursor_row.place
          and queen.lease_is_held_v1(consumer, p_workers[ack.ord], clock_timestamp())
          and ack.upto <= consumer.batch_end
          and greatest(consumer.committed + 1 - consumer.attempt_offset, 0) = p_before[ack.ord]
          and (next_message.lease_seconds is null
               or ack.upto = consumer.batch_end
               and not consumer.lease_conflated
               and consumer.set_aside is null
               and num_nonnulls(
                   consumer.sizing, consumer.expiries, consumer.expiries_since_late_ack) = 0
               and (consumer.jobs_floor < v_now) is not true)
        returning ack.ord, next_message.*,
                  consumer.jobs_floor < 'infinity' as retries,
                  (consumer.sizing).renew_at < v_now as due
    )
    -- 2. Return a row for each ack. The filter keeps every row, and renews the leases that are due.
    select advanced.ord, advanced.partition, advanced.lease_seconds, advanced.base_offset,
           advanced.created_at, advanced.blob,
           advanced.more or (advanced.more is not null and advanced.retries is true) as more
    from advanced
    where (
              select queen.log_renew_acked_v1(
                  array_agg(p_pids[renewed.ord]), array_agg(p_groups[renewed.ord]),
                  array_agg(p_workers[renewed.ord]))
              from advanced renewed
              where renewed.due
          ) is not false;
end
$$;
