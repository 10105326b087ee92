-- log_push_lease_v1: stores segments like log_allocate_v1, and leases them to consumers that wait for just that.
--
-- Parameters: p_partition_ids .. p_unknown_at  as of log_allocate_v1
--             p_groups, p_budgets, p_lease_seconds (<= 0 = the queue's), p_workers  aligned: the call that is to
--                              get the segment; a NULL group = none
-- Returns:    per stored element what log_allocate_v1 returns. When it was leased as well, also the batch as
--             log_pop_serve_v1 gives it; else batch_end and all behind it are NULL.
-- Algorithm:  leased is what a claim right after the commit would lease: the group has consumed everything before
--             the segment, the cursor is free, and the claim is plain. Anything else is left to the next claim.
-- Tables:     as log_allocate_v1; log_consumers (update), log_partitions, queues, consumer_groups_metadata (read)
-- Locks, in order: as log_allocate_v1, then log_consumers FOR UPDATE SKIP LOCKED: never waits.
--             Fails with 55P03 where the former would wait for long: the consumers may have other things to get.
create or replace function queen.log_push_lease_v1(p_partition_ids uuid[], p_counts int[], p_hashes bytea[],
                                                   p_blobs bytea[], p_request_id uuid, p_known_from bigint[],
                                                   p_known_upto bigint[], p_known_at timestamptz[],
                                                   p_unknown_at timestamptz[], p_groups text[], p_budgets int[],
                                                   p_lease_seconds int[], p_workers text[])
returns table (ordinal int, base_offset bigint, created_at timestamptz, queue text, partition_id uuid,
               partition text, batch_end bigint, lease_seconds int, attempt int, start_idx int, take int,
               blob bytea, more boolean)
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set enable_hashjoin = off
set enable_mergejoin = off
set enable_memoize = off
set plan_cache_mode = force_generic_plan
set jit = off
set lock_timeout = '100ms'
as $$
#variable_conflict use_column
declare
    v_now constant timestamptz := clock_timestamp();
begin
    return query
    with stored as materialized (
        select a.ordinal, a.base_offset, a.created_at
        from queen.log_allocate_v1(p_partition_ids, p_counts, p_hashes, p_blobs, p_request_id, p_known_from,
                                   p_known_upto, p_known_at, p_unknown_at) as a
    ), free as materialized (
        select s.ordinal, s.base_offset, c.place, c.partition_id, q.name as queue, p.name as partition,
               least(p_counts[s.ordinal], p_budgets[s.ordinal]) as take, plain.lease_seconds, c.attempt
        from stored s
        cross join lateral queen.log_cursor_row_v1(p_partition_ids[s.ordinal], p_groups[s.ordinal]) as seen
        cross join lateral (
            select x.ctid as place, x.partition_id, x.consumer_group, queen.cursor_attempt_v1(x, s.base_offset) as attempt
            from queen.log_consumers x, queen.claim_hold_v1(x, v_now) as hold
            where x.ctid = seen.place and x.committed = s.base_offset - 1 and x.batch_end is null and hold.reason is null
              and x.jobs_floor is null and not queen.job_partition_is_v1(x.partition_id)
            limit 1
            for update of x skip locked) as c
        cross join lateral queen.log_partition_v1(c.partition_id) as p
        cross join lateral (select x.name from queen.queues x where x.id = p.queue_id limit 1) as q
        cross join lateral queen.log_plain_claim_v1(p.queue_id, q.name, c.consumer_group, p_lease_seconds[s.ordinal]) as plain
        where c.place = seen.place
    ), leased as (
        update queen.log_consumers c
        set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at, committed,
             batch_retry_count, attempt_offset, attempt_count, total_consumed, lease_conflated, sizing, expiries_since_late_ack)
            = (select * from queen.cursor_leased_v1(row(c.*), v_now, p_workers[f.ordinal], f.lease_seconds, f.base_offset,
                                                    f.base_offset + f.take - 1)),
            last_change = nextval('queen.log_cursor_changes'),
            generation = greatest(c.generation, c.total_consumed / 32)
        from free f
        where c.ctid = f.place
    )
    select s.ordinal, s.base_offset, s.created_at, f.queue, f.partition_id, f.partition,
           f.base_offset + f.take - 1, f.lease_seconds, f.attempt, 0, f.take,
           case when f.take > 0 then p_blobs[s.ordinal] end, f.take < p_counts[s.ordinal]
    from stored s
    left join free f on f.ordinal = s.ordinal;
end
$$;
