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
    update queen.log_consumers c
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
         committed, batch_retry_count, attempt_offset, attempt_count, total_consumed,
         lease_conflated, sizing, expiries_since_late_ack)
            = (
                select *
                from queen.cursor_leased_v1(
                    row(c.*), v_now, p_workers[t.rank], t.lease_seconds, t.wanted, t.wanted)
            ),
        last_change = nextval('queen.log_cursor_changes'),
        generation = greatest(c.generation, c.total_consumed / 32)
    from (
        select u.rank::int, k.place, k.wanted,
               p.name as partition,
               (p.last_offset > k.wanted or k.retries) is true as more,
               q.lease_seconds, s.base_offset, s.created_at, s.blob
        from unnest(p_partition_ids) with ordinality as u (id, rank)
        cross join lateral (
            select x.ctid as place, x.committed + 1 as wanted, x.jobs_floor < 'infinity' as retries
            from queen.log_consumers x, queen.claim_hold_v1(x, v_now) as hold
            where x.ctid = (
                      select r.place from queen.log_cursor_row_v1(u.id, p_groups[u.rank]) as r
                  )
              and hold.reason is null
              and x.attempt_offset is null
              and x.expiries is null
              and (x.jobs_floor < v_now) is not true
            for update of x skip locked
        ) as k
        cross join lateral queen.log_partition_v1(u.id) as p
        cross join lateral queen.log_plain_claim_v1(
            p.queue_id, p_queues[u.rank], p_groups[u.rank], p_lease_seconds[u.rank]) as q
        cross join lateral (
            select x.base_offset, x.end_offset, x.created_at, x.blob
            from queen.log_segments x
            where x.partition_id = u.id and x.base_offset <= k.wanted
            order by x.base_offset desc
            limit 1
        ) as s
        where p.log_start <= k.wanted
          and s.end_offset >= k.wanted
          and s.created_at <= v_now
          and p.name <> queen.job_partition_name_v1()
          and (p_most_bytes is null
               or queen.log_answer_size_v1(queen.log_segment_size_v1(s.blob), 1) <= p_most_bytes)
        offset 0
    ) as t
    where c.ctid = t.place
    returning t.rank, t.rank::bigint, p_queues[t.rank], c.partition_id, t.partition, t.wanted,
              t.lease_seconds, 1, t.base_offset, (t.wanted - t.base_offset)::int, 1, t.created_at,
              t.blob, t.more, null::text;
    get diagnostics v_served = row_count;
    if v_served < cardinality(p_claims) then
        return query
        select *
        from queen.log_pop_serve_v1(
            p_claims,
            array(
                select case
                    when not exists (
                            select 1
                            from queen.log_cursor_v1(u.id, u.consumer_group) as c
                            where c.lease_acquired_at = v_now
                        )
                        then u.id
                end
                from unnest(p_partition_ids, p_groups)
                    with ordinality as u (id, consumer_group, rank)
                order by u.rank
            ),
            p_groups, p_budgets, p_lease_seconds, p_workers, p_auto_ack, p_queues, p_most_bytes);
    end if;
end
$$;
