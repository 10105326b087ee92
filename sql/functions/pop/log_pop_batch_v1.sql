-- log_pop_batch_v1: log_pop_serve_v1 for claims that each lease a batch of one named partition.
--
-- Parameters and result: as log_pop_serve_v1, with one row a claim and no autoAck
-- Algorithm:  the first attempt of a plain claim (claim_is_plain_v1) needs no shared budget and no
--             hold, so one short statement serves it, unless autopilot limits its batch. Every
--             other claim is passed to log_pop_serve_v1.
-- Tables:     queues, consumer_groups_metadata, log_partitions, log_segments (read), log_consumers
--             (update)
-- Locks, in order: log_consumers FOR UPDATE SKIP LOCKED: never waits.
create or replace function queen.log_pop_batch_v1(
    p_claims int[],
    p_partition_ids uuid[],
    p_groups text[],
    p_budgets int[],
    p_lease_seconds int[],
    p_workers text[],
    p_auto_ack boolean[],
    p_queues text[],
    p_most_bytes int default null,
    p_chosen text[] default null
)
returns setof queen.served_segment
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    v_now constant timestamptz := clock_timestamp();
    -- so that no batch is cut
    c_most constant int := least(p_most_bytes, (256 << 20) / greatest(cardinality(p_budgets), 4));
begin
    return query
    with leased as (
        update queen.log_consumers consumer
        set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
             committed, batch_retry_count, attempt_offset, attempt_count, total_consumed,
             lease_conflated, sizing, expiries_since_late_ack)
                = (
                    select *
                    from queen.cursor_leased_v1(
                        row(consumer.*), v_now, p_workers[batch.rank], batch.lease_seconds,
                        batch.wanted, batch.upto,
                        p_conflated => false, p_auto_acked => null, p_sizing => batch.sizing)
                ),
            last_change = nextval('queen.log_cursor_changes'),
            generation = queen.generation_after_v1(
                consumer.generation, consumer.total_consumed, batch.upto - batch.wanted + 1)
        from (
            select claim.rank::int, locked.place, locked.wanted, part.upto, part.name, part.more,
                   plain.lease_seconds, segments.places, autopilot.sizing
            from unnest(p_partition_ids) with ordinality as claim (id, rank)
            -- 1. Lock each cursor that has no hold, earlier attempt, expiry, single delivery or due
            --    retry.
            cross join lateral (
                select candidate.ctid as place,
                       candidate.committed + 1 as wanted,
                       candidate.jobs_floor < 'infinity' as retries,
                       case when p_chosen[claim.rank] is not null then candidate end as sized
                from queen.log_consumers candidate, queen.claim_hold_v1(candidate, v_now) as hold
                where candidate.ctid = (
                          select newest.place
                          from queen.log_cursor_row_v1(claim.id, p_groups[claim.rank]) as newest
                      )
                  and hold.reason is null
                  and candidate.attempt_offset is null
                  and candidate.expiries is null
                  and candidate.set_aside is null
                  and (candidate.single_offsets @> candidate.committed + 1) is not true
                  and (candidate.jobs_floor < v_now) is not true
                for update of candidate skip locked
            ) as locked
            -- 2. Find where the batch ends, and check that the claim is plain.
            cross join lateral (
                select stored.name, stored.queue_id,
                       least(locked.wanted + p_budgets[claim.rank] - 1, stored.last_offset) as upto,
                       (stored.last_offset >= locked.wanted + p_budgets[claim.rank]
                        or locked.retries) is true as more
                from queen.log_partition_span_v1(claim.id) as stored
                where locked.wanted between stored.log_start and stored.last_offset
                  and stored.last_created_at <= v_now
                  and stored.name <> queen.job_partition_name_v1()
                offset 0
            ) as part
            cross join lateral queen.log_plain_claim_v1(
                part.queue_id, p_queues[claim.rank], p_groups[claim.rank],
                p_lease_seconds[claim.rank]) as plain
            -- 3. Find the batch's segments. They must hold its first message, and fit in c_most.
            cross join lateral (
                select array_agg(segment.place) as places
                from (
                    select stored.ctid as place, stored.base_offset, length(stored.blob) as bytes,
                           queen.log_segment_header_v1(stored.blob) as header
                    from queen.log_segments stored
                    where stored.partition_id = claim.id
                      and stored.end_offset >= locked.wanted
                      and stored.base_offset <= part.upto
                      and stored.base_offset >= (
                          select head.base_offset
                          from queen.log_segments head
                          where head.partition_id = claim.id and head.base_offset <= locked.wanted
                          order by head.base_offset desc
                          limit 1
                      )
                    offset 0
                ) as segment
                having min(segment.base_offset) <= locked.wanted
                  and sum(queen.log_header_size_v1(segment.header, segment.bytes)::int)
                      + queen.log_answer_size_v1(0, part.upto - locked.wanted + 1) <= c_most
            ) as segments
            -- 4. If the broker chose the size, leave out a batch that autopilot limits.
            cross join lateral (
                select case
                    when p_chosen[claim.rank] is not null
                        then queen.lease_sizing_v1(
                            locked.sized, v_now, claim.rank::int, locked.wanted,
                            plain.lease_seconds, plain.dies_whole)
                end as sizing
                offset 0
            ) as autopilot
            where not queen.lease_sizing_isolates_v1(autopilot.sizing)
              and (autopilot.sizing is null
                   or part.upto = locked.wanted
                   or part.upto - locked.wanted < queen.paced_batch_v1(locked.sized))
            offset 0
        ) as batch
        -- 5. Lease the batches that are left.
        where consumer.ctid = batch.place
        returning batch.*
    )
    -- 6. Return their segments.
    select leased.rank as claim, leased.rank::bigint, p_queues[leased.rank] as queue,
           segment.partition_id, leased.name as partition, leased.upto as batch_end,
           leased.lease_seconds, 1 as attempt, segment.base_offset,
           greatest(leased.wanted - segment.base_offset, 0)::int as start_idx,
           (least(segment.end_offset, leased.upto)
               - greatest(segment.base_offset, leased.wanted) + 1)::int as take,
           segment.created_at, segment.blob, leased.more, null::text as last_error
    from leased
    cross join lateral (
        select stored.partition_id, stored.base_offset, stored.end_offset, stored.created_at,
               stored.blob
        from queen.log_segments stored
        where stored.ctid = any (leased.places)
        offset 0
    ) as segment
    union all
    -- 7. Pass the other claims to log_pop_serve_v1. Those served above get a NULL partition.
    select others.*
    from (
        select array_agg(leased.rank) as ranks
        from leased
        having count(*) < cardinality(p_claims)
    ) as served
    cross join lateral queen.log_pop_serve_v1(
        p_claims,
        array(
            select case
                when claim <> all (served.ranks) is not false then p_partition_ids[claim]
            end
            from unnest(p_claims) as claim
        ),
        p_groups, p_budgets, p_lease_seconds, p_workers, p_auto_ack, p_queues, p_most_bytes,
        p_chosen => p_chosen) as others;
end
$$;
