-- log_ack_lease_v1: log_ack_multi_v2, where an ack that ends its lease can lease the next message
-- in the same update.
--
-- Parameters: as of log_ack_multi_v2, and aligned with them:
--             p_next_workers, p_next_queues, p_next_seconds  a waiting pop's lease id, queue and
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
    with advanced as (
        update queen.log_consumers c
        set (committed, total_consumed, batch_end, worker_id, lease_expires_at, lease_acquired_at,
             attempt_offset, attempt_count, handoff_from, released_at, batch_retry_count,
             released_worker, released_from, released_end, released_upto, released_signal,
             released_offset)
                = (
                    select *
                    from queen.cursor_acked_v1(
                        row(c.*), v_now, i.upto, p_counts[i.ord], i.next_worker, n.lease_seconds)
                ),
            last_change = case
                when i.upto < c.batch_end then c.last_change
                else nextval('queen.log_cursor_changes')
            end,
            last_error = queen.nack_error_v1(c.last_error, i.upto),
            generation = greatest(c.generation, c.total_consumed / 32),
            shelved = queen.log_unshelve_v1(row(c.*))
        from (
            select u.pid, u.ord::int,
                   p_groups[u.ord] as consumer_group,
                   p_ends[u.ord] as upto,
                   p_next_workers[u.ord] as next_worker
            from unnest(p_pids) with ordinality as u (pid, ord)
            order by u.pid, consumer_group, u.ord
        ) as i
        cross join lateral queen.log_cursor_row_v1(i.pid, i.consumer_group) as r
        left join lateral (
            select p.name as partition,
                   q.lease_seconds, s.base_offset, s.created_at, s.blob,
                   p.last_offset > i.upto + 1 as more
            from queen.log_partition_v1(i.pid) as p
            cross join lateral queen.log_plain_claim_v1(
                p.queue_id, p_next_queues[i.ord], i.consumer_group, p_next_seconds[i.ord]) as q
            cross join lateral (
                select x.base_offset, x.end_offset, x.created_at, x.blob
                from queen.log_segments x
                where x.partition_id = i.pid and x.base_offset <= i.upto + 1
                order by x.base_offset desc
                limit 1
            ) as s
            where i.next_worker is not null
              and p.log_start <= i.upto + 1
              and s.end_offset > i.upto
              and s.created_at <= v_now
              and length(s.blob) + octet_length(p.name) <= p_most_bytes
              and queen.log_segment_size_v1(s.blob) < c_small
            offset 0
        ) as n on true
        where c.ctid = r.place
          and queen.lease_is_held_v1(c, p_workers[i.ord], clock_timestamp())
          and i.upto <= c.batch_end
          and greatest(c.committed + 1 - c.attempt_offset, 0) = p_before[i.ord]
          and (n.lease_seconds is null
               or i.upto = c.batch_end
               and not c.lease_conflated
               and num_nonnulls(c.sizing, c.expiries, c.expiries_since_late_ack) = 0
               and (c.jobs_floor < v_now) is not true)
        returning i.ord, n.*,
                  c.jobs_floor < 'infinity' as retries,
                  (c.sizing).renew_at < v_now as due
    )
    select a.ord, a.partition, a.lease_seconds, a.base_offset, a.created_at, a.blob,
           a.more or (a.more is not null and a.retries is true)
    from advanced a
    where (
              select queen.log_renew_acked_v1(
                  array_agg(p_pids[d.ord]), array_agg(p_groups[d.ord]), array_agg(p_workers[d.ord]))
              from advanced d
              where d.due
          ) is not false;
end
$$;
