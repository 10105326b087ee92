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
        update queen.log_consumers c
        set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
             committed, batch_retry_count, attempt_offset, attempt_count, total_consumed,
             lease_conflated, sizing, expiries_since_late_ack)
                = (
                    select *
                    from queen.cursor_leased_v1(
                        row(c.*), v_now, p_workers[t.rank], t.lease_seconds, t.wanted, t.upto,
                        false, null, t.sizing)
                ),
            last_change = nextval('queen.log_cursor_changes'),
            generation = greatest(c.generation, c.total_consumed / 32)
        from (
            select u.rank::int, k.place, k.wanted, p.upto, p.name, p.more, q.lease_seconds,
                   s.places, z.sizing
            from unnest(p_partition_ids) with ordinality as u (id, rank)
            cross join lateral (
                select x.ctid as place,
                       x.committed + 1 as wanted,
                       x.jobs_floor < 'infinity' as retries,
                       case when p_chosen[u.rank] is not null then x end as sized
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
            cross join lateral (
                select x.name, x.queue_id,
                       least(k.wanted + p_budgets[u.rank] - 1, x.last_offset) as upto,
                       (x.last_offset >= k.wanted + p_budgets[u.rank] or k.retries) is true as more
                from queen.log_partition_v1(u.id) as x
                where k.wanted between x.log_start and x.last_offset
                  and x.last_created_at <= v_now
                  and x.name <> queen.job_partition_name_v1()
                offset 0
            ) as p
            cross join lateral queen.log_plain_claim_v1(
                p.queue_id, p_queues[u.rank], p_groups[u.rank], p_lease_seconds[u.rank]) as q
            cross join lateral (
                select array_agg(x.ctid) as places
                from queen.log_segments x
                where x.partition_id = u.id
                  and x.end_offset >= k.wanted
                  and x.base_offset <= p.upto
                  and x.base_offset >= (
                      select h.base_offset
                      from queen.log_segments h
                      where h.partition_id = u.id and h.base_offset <= k.wanted
                      order by h.base_offset desc
                      limit 1
                  )
                having min(x.base_offset) <= k.wanted
                  and sum(queen.log_segment_size_v1(x.blob)::int)
                      + queen.log_answer_size_v1(0, p.upto - k.wanted + 1) <= c_most
            ) as s
            cross join lateral (
                select case
                    when p_chosen[u.rank] is not null
                        then queen.lease_sizing_v1(
                            k.sized, v_now, u.rank::int, k.wanted, q.lease_seconds, q.dies_whole)
                end as sizing
                offset 0
            ) as z
            where not queen.lease_sizing_isolates_v1(z.sizing)
            offset 0
        ) as t
        where c.ctid = t.place
        returning t.*
    )
    select l.rank, l.rank::bigint, p_queues[l.rank], s.partition_id, l.name, l.upto,
           l.lease_seconds, 1, s.base_offset,
           greatest(l.wanted - s.base_offset, 0)::int,
           (least(s.end_offset, l.upto) - greatest(s.base_offset, l.wanted) + 1)::int,
           s.created_at, s.blob, l.more, null::text
    from leased l
    cross join lateral (
        select x.partition_id, x.base_offset, x.end_offset, x.created_at, x.blob
        from queen.log_segments x
        where x.ctid = any (l.places)
        offset 0
    ) as s
    union all
    select r.*
    from (
        select array_agg(l.rank) as ranks
        from leased l
        having count(*) < cardinality(p_claims)
    ) as served
    cross join lateral queen.log_pop_serve_v1(
        p_claims,
        array(
            select case when n <> all (served.ranks) is not false then p_partition_ids[n] end
            from unnest(p_claims) as n
        ),
        p_groups, p_budgets, p_lease_seconds, p_workers, p_auto_ack, p_queues, p_most_bytes,
        p_chosen => p_chosen) as r;
end
$$;
