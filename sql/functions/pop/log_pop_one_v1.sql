-- log_pop_one_v1: log_pop_serve_v1 for claims that each lease one message of one named partition.
--
-- Parameters and result: as log_pop_serve_v1, with one row a claim, every budget 1 and no autoAck
-- Algorithm:  the first attempt of a plain claim (claim_is_plain_v1) needs no budgets, so one short
--             statement serves it. Every other claim is passed to log_pop_serve_v1.
-- Tables:     queues, consumer_groups_metadata, log_partitions, log_segments (read), log_consumers
--             (update)
-- Locks, in order: log_consumers FOR UPDATE SKIP LOCKED: never waits.
create or replace function queen.log_pop_one_v1(
    p_claims int[],
    p_partition_ids uuid[],
    p_groups text[],
    p_budgets int[],
    p_lease_seconds int[],
    p_workers text[],
    p_auto_ack boolean[],
    p_queues text[],
    p_most_bytes int default null
)
returns setof queen.served_segment
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    v_now constant timestamptz := clock_timestamp();
    v_served int;
begin
    return query
    update queen.log_consumers consumer
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
         committed, batch_retry_count, attempt_offset, attempt_count, total_consumed,
         lease_conflated, sizing, expiries_since_late_ack)
            = (
                select *
                from queen.cursor_leased_v1(
                    row(consumer.*), v_now, p_workers[message.rank], message.lease_seconds,
                    message.wanted, message.wanted)
            ),
        last_change = nextval('queen.log_cursor_changes'),
        generation = queen.generation_after_v1(consumer.generation, consumer.total_consumed)
    from (
        select claim.rank::int, locked.place, locked.wanted,
               part.name as partition,
               (part.last_offset > locked.wanted or locked.retries) is true as more,
               plain.lease_seconds, segment.base_offset, segment.created_at, segment.blob
        from unnest(p_partition_ids) with ordinality as claim (id, rank)
        -- 1. Lock each cursor that has no hold, earlier attempt, expiry or due retry.
        cross join lateral (
            select candidate.ctid as place,
                   candidate.committed + 1 as wanted,
                   candidate.jobs_floor < 'infinity' as retries
            from queen.log_consumers candidate, queen.claim_hold_v1(candidate, v_now) as hold
            where candidate.ctid = (
                      select newest.place
                      from queen.log_cursor_row_v1(claim.id, p_groups[claim.rank]) as newest
                  )
              and hold.reason is null
              and candidate.attempt_offset is null
              and candidate.expiries is null
              and candidate.set_aside is null
              and (candidate.jobs_floor < v_now) is not true
            for update of candidate skip locked
        ) as locked
        -- 2. Check that the claim is plain.
        cross join lateral queen.log_partition_span_v1(claim.id) as part
        cross join lateral queen.log_plain_claim_v1(
            part.queue_id, p_queues[claim.rank], p_groups[claim.rank],
            p_lease_seconds[claim.rank]) as plain
        -- 3. Find the segment of the next message. It must fit in p_most_bytes.
        cross join lateral (
            select stored.base_offset, stored.end_offset, stored.created_at, stored.blob,
                   queen.log_segment_header_v1(stored.blob) as header
            from queen.log_segments stored
            where stored.partition_id = claim.id and stored.base_offset <= locked.wanted
            order by stored.base_offset desc
            limit 1
        ) as segment
        where part.log_start <= locked.wanted
          and segment.end_offset >= locked.wanted
          and segment.created_at <= v_now
          and part.name <> queen.job_partition_name_v1()
          and (p_most_bytes is null
               or queen.log_answer_size_v1(
                   queen.log_header_size_v1(segment.header, length(segment.blob)), 1)
                   <= p_most_bytes)
        offset 0
    ) as message
    -- 4. Lease the message, and return its segment.
    where consumer.ctid = message.place
    returning message.rank as claim, message.rank::bigint, p_queues[message.rank] as queue,
              consumer.partition_id, message.partition, message.wanted as batch_end,
              message.lease_seconds, 1 as attempt, message.base_offset,
              (message.wanted - message.base_offset)::int as start_idx, 1 as take,
              message.created_at, message.blob, message.more, null::text as last_error;
    get diagnostics v_served = row_count;

    -- 5. Pass the other claims to log_pop_serve_v1. Those served above get a NULL partition.
    if v_served < cardinality(p_claims) then
        return query
        select *
        from queen.log_pop_serve_v1(
            p_claims,
            array(
                select case
                    when not exists (
                            select 1
                            from queen.log_cursor_v1(claim.id, claim.consumer_group) as consumer
                            where consumer.lease_acquired_at = v_now
                        )
                        then claim.id
                end
                from unnest(p_partition_ids, p_groups)
                    with ordinality as claim (id, consumer_group, rank)
                order by claim.rank
            ),
            p_groups, p_budgets, p_lease_seconds, p_workers, p_auto_ack, p_queues, p_most_bytes);
    end if;
end
$$;
