-- log_ack_completed_v1: many acks by hash whose items are all completed, in one statement.
--
-- Parameters: one element per ack, aligned, in order of arrival
--             p_pids, p_groups  the cursor
--             p_workers         lease id
--             p_hashes          distinct hashes, 16 bytes each
--             p_scopes          the caller's scope (scope_v1); '' = none
-- Returns:    a row for each ack that advanced its cursor, with the effect that log_ack_by_hash_v1
--             would have had. Any other ack has changed nothing, and the caller passes it to that
--             function.
--             drained_at: the end of a released batch, if neither a message nor a retry follows it
-- Algorithm:  an ack advances when its lease is live and not conflated, and all its hashes lie in
--             the open part of the batch. A single hash is searched row by row, so an ack in turn
--             reads one row. Several are searched among the next c_reach messages. A further ack of
--             the same cursor advances only if it lies wholly behind the earlier ones. The update
--             skips a cursor that changed after it was read.
--             An ack that passes other messages advances only if it cannot be a repeat: no hash of
--             the batch is purged, and no completed message of the batch has one of its ids.
-- Tables:     log_consumers (update), log_passed_ranges (insert), log_partitions, queues, those of
--             log_hashes_v1 (read)
-- Locks, in order: log_consumers FOR NO KEY UPDATE ascending by (partition_id, consumer_group).
--             Fails with 55P03 instead of waiting long, as log_ack_multi_v1 does. Then those of
--             log_renew_acked_v1.
create or replace function queen.log_ack_completed_v1(
    p_pids uuid[], p_groups text[], p_workers text[], p_hashes bytea[], p_scopes text[]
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
    with leased as (
        select u.*,
               c.place as row_place,
               c.committed, c.batch_end, c.attempt_offset, c.lease_expires_at, p.queue_id,
               p.txns_start, p.last_offset, p.low,
               coalesce(
                   (
                       select t.base_offset
                       from queen.log_hashes_v1() t
                       where t.partition_id = u.pid and t.base_offset <= p.low
                       order by t.base_offset desc
                       limit 1
                   ),
                   p.low) as head
        from unnest(p_pids, p_groups, p_workers, p_hashes, p_scopes)
            with ordinality as u (pid, consumer_group, worker, hashes, scope, ord)
        cross join lateral (
            select x.ctid as place,
                   x.worker_id, x.committed, x.batch_end, x.attempt_offset, x.lease_expires_at
            from queen.log_consumers x
            where x.partition_id = u.pid and x.consumer_group = u.consumer_group
            order by x.generation desc
            limit 1
        ) as c
        cross join lateral (
            select x.queue_id, x.txns_start, x.last_offset,
                   greatest(c.committed + 1, c.attempt_offset) as low
            from queen.log_partition_v1(u.pid) as x
            limit 1
        ) as p
        where case
                  when c.worker_id is distinct from u.worker then false
                  when u.scope <> '' then queen.scope_owns_as_v1(u.scope, u.pid)
                  else (
                          select queen.name_tenant_v1(q.name) = queen.tenant_default_v1()
                          from queen.queues q
                          where q.id = p.queue_id
                      )
              end
    ), resolved as (
        select l.*, f.lowest, f.highest,
               coalesce(
                   max(f.highest)
                       over (
                           partition by l.pid, l.consumer_group
                           order by l.ord rows between unbounded preceding and 1 preceding),
                   l.low - 1) as before
        from leased l
        cross join lateral (
            (
                select r.start + r.place / 16 as lowest, r.start + r.place / 16 as highest
                from (
                    select greatest(t.base_offset, l.low) as start,
                           position(
                               l.hashes in substring(
                                   t.hashes from 16 * (l.low - t.base_offset)::int + 1)) as place
                    from queen.log_hashes_v1() t
                    where length(l.hashes) = 16
                      and t.partition_id = l.pid
                      and t.base_offset between l.head and l.batch_end
                    order by t.base_offset
                    offset 0
                ) as r
                where r.place % 16 = 1
                limit 1
            )
            union all
            select min(r.start + r.place / 16), max(r.start + r.place / 16)
            from (
                select s.start, position(substring(l.hashes from k.i for 16) in s.hashes) as place
                from (
                    select greatest(min(t.base_offset), l.low) as start,
                           string_agg(
                               substring(
                                   t.hashes from 16 * (l.low - t.base_offset)::int
                                       + 1 for 16 * c_reach),
                               '' order by t.base_offset) as hashes
                    from queen.log_hashes_v1() t
                    where t.partition_id = l.pid
                      and t.end_offset >= l.low
                      and t.base_offset between l.head and least(l.batch_end, l.low + c_reach)
                    -- Restored rows may have gaps between them.
                    having sum(t.end_offset - t.base_offset + 1)
                              = max(t.end_offset) - min(t.base_offset) + 1
                ) as s
                cross join generate_series(1, length(l.hashes), 16) as k (i)
                where length(l.hashes) > 16
                offset 0
            ) as r
            having every(r.place % 16 = 1)
        ) as f
        where f.highest <= l.batch_end
          and case
              when f.highest - l.low + 1 = length(l.hashes) / 16 then true
              when l.attempt_offset < l.txns_start then false
              when l.attempt_offset = l.low then true
              else not exists (
                      select
                      from queen.log_txn_find_v1(
                          l.pid,
                          array(
                              select substring(l.hashes from i for 16)
                              from generate_series(1, length(l.hashes), 16) as i
                          ),
                          l.attempt_offset, l.committed, null)
                  )
          end
    ), advanced as (
        update queen.log_consumers c
        set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
             committed, batch_retry_count, attempt_offset, attempt_count, total_consumed,
             released_worker, released_from, released_end, released_upto, released_signal,
             released_offset)
                = (
                    select *
                    from queen.cursor_released_v1(
                        row(c.*), v_now, a.worker, a.before + 1, a.upto, a.upto - c.committed)
                    where not a.open
                    union all
                    select c.batch_end, c.worker_id, c.lease_expires_at, c.lease_acquired_at,
                           c.handoff_from, c.released_at, a.upto, c.batch_retry_count,
                           c.attempt_offset, c.attempt_count,
                           c.total_consumed + a.upto - c.committed, c.released_worker,
                           c.released_from, c.released_end, c.released_upto, c.released_signal,
                           c.released_offset
                    where a.open
                ),
            last_change = case
                when a.open then c.last_change
                else nextval('queen.log_cursor_changes')
            end,
            last_error = queen.nack_error_v1(c.last_error, a.upto),
            generation = greatest(c.generation, c.total_consumed / 32),
            shelved = queen.log_unshelve_v1(row(c.*))
        from (
            select r.pid, r.consumer_group, r.worker, r.row_place, r.committed, r.batch_end,
                   r.queue_id,
                   max(r.highest) as upto,
                   max(r.highest) < r.batch_end as open,
                   coalesce(
                       (array_agg(r.highest order by r.ord desc))[2], min(r.low) - 1) as before,
                   min(r.low) as low,
                   string_agg(r.hashes, '') as named,
                   min(r.lease_expires_at) as expires_at,
                   array_agg(r.ord) as ords,
                   max(r.ord) as last,
                   max(r.last_offset) as last_offset
            from resolved r
            where r.lowest > r.before
            group by r.pid, r.consumer_group, r.worker, r.row_place, r.committed, r.batch_end,
                     r.queue_id
            order by r.pid, r.consumer_group
        ) as a
        where c.ctid = a.row_place
          and c.committed = a.committed
          and c.batch_end = a.batch_end
          and queen.lease_is_held_v1(c, a.worker, clock_timestamp())
          and not c.lease_conflated
        returning a.ords, a.last, a.open, a.queue_id, a.pid, a.consumer_group, a.worker,
                  (c.sizing).renew_at,
                  case
                      when a.upto = a.last_offset and c.jobs_floor is null then a.upto
                  end as drained_at,
                  case
                      when a.upto - a.low + 1 > length(a.named) / 16
                          then queen.log_passed_range_add_v1(
                              a.pid, a.consumer_group, a.worker, a.expires_at, a.low, a.upto,
                              a.named)
                  end
    )
    select o.ord::int,
           not a.open and o.ord = a.last,
           case
               when not a.open then (select q.name from queen.queues q where q.id = a.queue_id)
           end,
           a.drained_at
    from advanced a
    cross join unnest(a.ords) as o (ord)
    where (
              select queen.log_renew_acked_v1(
                  array_agg(d.pid), array_agg(d.consumer_group), array_agg(d.worker))
              from advanced d
              where d.renew_at < v_now
          ) is not false;
end
$$;
