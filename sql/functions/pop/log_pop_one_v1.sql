-- log_pop_one_v1: log_pop_serve_v1 for claims that each lease one message of one named partition.
--
-- Parameters and result: as log_pop_serve_v1, with one row a claim, every budget 1 and no autoAck
-- Algorithm:  the first attempt of a plain claim (claim_is_plain_v1) needs no budgets, so one short statement
--             serves it. Every other claim is passed to log_pop_serve_v1.
-- Tables:     queues, consumer_groups_metadata, log_partitions, log_segments (read), log_consumers (update)
-- Locks, in order: log_consumers FOR UPDATE SKIP LOCKED: never waits.
create or replace function queen.log_pop_one_v1(p_claims int[], p_partition_ids uuid[], p_groups text[],
                                                p_budgets int[], p_lease_seconds int[], p_workers text[],
                                                p_auto_ack boolean[], p_queues text[])
returns table (claim int, rank bigint, queue text, partition_id uuid, partition text, batch_end bigint,
               lease_seconds int, attempt int, base_offset bigint, start_idx int, take int,
               created_at timestamptz, blob bytea, more boolean)
language plpgsql
set enable_seqscan = off
set enable_hashjoin = off
set enable_mergejoin = off
set plan_cache_mode = force_generic_plan
set jit = off
as $$
#variable_conflict use_column
declare
    v_now constant timestamptz := clock_timestamp();
    v_served int;
begin
    return query
    update queen.log_consumers c
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at, committed,
         batch_retry_count, attempt_offset, attempt_count, total_consumed, lease_conflated)
        = (select * from queen.cursor_leased_v1(row(c.*), v_now, u.worker, q.lease_seconds, k.wanted, k.wanted)),
        changes = c.changes + 1, generation = c.changes / 16
    from unnest(p_partition_ids, p_groups, p_workers) with ordinality as u (id, consumer_group, worker, rank)
    cross join lateral queen.log_cursor_row_v1(u.id, u.consumer_group) as seen
    cross join lateral (
        select x.ctid as place, x.committed + 1 as wanted from queen.log_consumers x, queen.claim_hold_v1(x, v_now) as hold
        where x.ctid = seen.place and hold.reason is null and x.attempt_offset is null and x.expiries is null
        limit 1
        for update of x skip locked) as k
    cross join lateral (
        select x.queue_id, x.name, x.last_offset from queen.log_partition_v1(u.id) as x
        where x.log_start <= k.wanted
        limit 1) as p
    cross join lateral (
        select x.name, queen.lease_seconds_v1(x, p_lease_seconds[u.rank]) as lease_seconds
        from queen.queues x
        join queen.consumer_groups_metadata m on m.queue_id = x.id and m.consumer_group = u.consumer_group
        where x.id = p.queue_id and x.name = p_queues[u.rank] and queen.claim_is_plain_v1(x, m)
        limit 1) as q
    cross join lateral (
        select x.base_offset, x.end_offset, x.created_at, x.blob from queen.log_segments x
        where x.partition_id = u.id and x.base_offset <= k.wanted
        order by x.base_offset desc
        limit 1) as s
    where c.ctid = k.place and s.end_offset >= k.wanted and s.created_at <= v_now
    returning u.rank::int, u.rank, q.name, u.id, p.name, k.wanted, q.lease_seconds, 1, s.base_offset,
              (k.wanted - s.base_offset)::int, 1, s.created_at, s.blob, p.last_offset > k.wanted;
    get diagnostics v_served = row_count;
    if v_served < cardinality(p_claims) then
        return query
        select * from queen.log_pop_serve_v1(p_claims,
            array(select case when not exists (select 1 from queen.log_cursor_v1(u.id, u.consumer_group) as c
                                               where c.lease_acquired_at = v_now) then u.id end
                  from unnest(p_partition_ids, p_groups) with ordinality as u (id, consumer_group, rank)
                  order by u.rank),
            p_groups, p_budgets, p_lease_seconds, p_workers, p_auto_ack, p_queues);
    end if;
end
$$;
