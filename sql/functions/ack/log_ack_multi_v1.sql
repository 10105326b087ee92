-- log_ack_multi_v1: many positional acks of whole batches, one transaction.
--
-- Parameters: one element per ack, aligned
--             p_pids, p_groups  the cursor
--             p_ends            the batch's end, inclusive
--             p_workers         lease id; '' = lease-less: not validated
--             p_counts          messages, for total_consumed
--             p_whole           refuse a batch that is partly acked: the caller has to report those messages
-- Returns:    a verdict per input, in input order
-- Algorithm:  one statement advances every row whose lease is the worker's and live and whose batch holds
--             the end, and releases the lease; at the batch's end it resets retry and attempt state. Of
--             several valid ends of a row the highest wins: a cursor advance is monotone. Only what did not
--             advance is looked at again: a repeat of the ack that released exactly that lease and end, or a
--             lower end of an advance of this call, is ok and changes nothing.
-- Tables:     log_consumers (update)
-- Locks, in order: log_consumers FOR NO KEY UPDATE ascending by (partition_id, consumer_group). (The plan is a
--             nested loop over the sorted inputs.) Fails with 55P03 where one would be waited for long: the
--             others must not wait with it. Then those of log_renew_acked_v1.
create or replace function queen.log_ack_multi_v1(p_pids uuid[], p_groups text[], p_ends bigint[],
                                                  p_workers text[], p_counts int[], p_whole boolean default false)
returns table (ordinal int, ok boolean, error text)
language plpgsql
set lock_timeout = '200ms'
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    v_count constant int := coalesce(cardinality(p_pids), 0);
    v_now constant timestamptz := clock_timestamp();
    v_advanced int[];
    v_due int[];        -- those whose lease is to be renewed
begin
    if v_count is distinct from coalesce(cardinality(p_groups), 0)
       or v_count is distinct from coalesce(cardinality(p_ends), 0)
       or v_count is distinct from coalesce(cardinality(p_workers), 0)
       or v_count is distinct from coalesce(cardinality(p_counts), 0) then
        raise exception 'QACKM misaligned arrays' using errcode = '22023';
    end if;
    -- The first pass may lock and then miss a row that was changed meanwhile. The second pass finds it.
    for v_pass in 1 .. 2 loop
        with advanced as (
            update queen.log_consumers c
            set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at, committed,
                 batch_retry_count, attempt_offset, attempt_count, total_consumed, released_worker, released_from,
                 released_end, released_upto, released_signal, released_offset, released_leased_at, released_head)
                = (select * from queen.cursor_released_v1(row(c.*), v_now, i.worker, coalesce(c.attempt_offset, c.committed + 1),
                                                          i.upto, i.count)),
                last_change = nextval('queen.log_cursor_changes'),
                completed = c.completed + queen.cursor_completes_v1(row(c.*), i.upto),
                last_error = queen.nack_error_v1(c.last_error, i.upto),
                shelved = queen.log_unshelve_v1(row(c.*))
            from (select u.pid, u.consumer_group, u.upto, coalesce(u.worker, '') as worker, u.count, u.ord::int
                  from unnest(p_pids, p_groups, p_ends, p_workers, p_counts) with ordinality
                       as u (pid, consumer_group, upto, worker, count, ord)
                  order by u.pid, u.consumer_group, u.upto desc, u.ord) as i
            cross join lateral queen.log_cursor_row_v1(i.pid, i.consumer_group) as r
            where c.ctid = r.place and i.upto <= c.batch_end and (p_whole and c.committed >= c.attempt_offset) is not true
              and (i.worker = '' or queen.lease_is_held_v1(c, i.worker, clock_timestamp()))
            returning i.ord, (c.sizing).renew_at
        )
        select v_advanced || array_agg(a.ord), v_due || array_agg(a.ord) filter (where a.renew_at < v_now)
        into v_advanced, v_due from advanced a;
        exit when coalesce(cardinality(v_advanced), 0) = v_count;
    end loop;
    if v_due is not null then
        perform queen.log_renew_acked_v1(array_agg(p_pids[d]), array_agg(p_groups[d]), array_agg(p_workers[d])) from unnest(v_due) as d;
    end if;
    if coalesce(cardinality(v_advanced), 0) = v_count then
        return query select g.i, true, null::text from generate_series(1, v_count) as g (i);
        return;
    end if;

    perform queen.await_standby_v1();
    return query
    select i.ord::int, j.done, case when not j.done then
               case when c.partition_id is null then 'consumer not found'
                    when i.worker <> '' and not queen.lease_is_held_v1(row(c.*), i.worker, clock_timestamp())
                        then 'invalid or expired lease'
                    when c.batch_end is null then 'no leased batch'
                    when p_whole and i.upto <= c.batch_end then 'batch is partly acked'
                    else 'position beyond leased batch'
               end end
    from unnest(p_pids, p_groups, p_ends, p_workers) with ordinality
         as i (pid, consumer_group, upto, worker, ord)
    left join lateral queen.log_cursor_v1(i.pid, i.consumer_group) as c on true
    cross join lateral (
        select i.ord in (select a from unnest(v_advanced) as a)
               or coalesce(c.released_signal is null and c.worker_id is distinct from i.worker
                           and coalesce(c.released_worker, '') = coalesce(i.worker, '')
                           and ((i.worker <> '' and c.released_end = i.upto
                                 and not (p_whole and i.upto - c.released_from + 1 < p_counts[i.ord]))
                                or (i.upto <= c.released_end
                                    and (i.pid, i.consumer_group) in (select p_pids[a], p_groups[a] from unnest(v_advanced) as a))),
                           false) as done) as j
    order by i.ord;
end
$$;
