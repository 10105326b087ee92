-- log_ack_multi_v2: many acks by offset in one statement.
--
-- Parameters: one element per ack, aligned
--             p_pids, p_groups, p_workers  the cursor and the lease id
--             p_ends, p_counts  the last completed offset, and the number of messages
--             p_before          how many messages of the batch earlier acks have completed
-- Returns:    a row for each ack that advanced its cursor, and whether it ended its lease. Any
--             other ack has changed nothing, and the caller passes it to log_ack_by_hash_v1, which
--             also answers repeats.
-- Algorithm:  an ack advances when its lease is live and it continues where the cursor stands.
--             A loop collects the renewals, because every call would pay to start the aggregates.
-- Tables:     log_consumers (update)
-- Locks, in order: log_consumers FOR NO KEY UPDATE ascending by (partition_id, consumer_group).
--             (The plan is a nested loop over the sorted inputs.) Then those of log_renew_acked_v1.
create or replace function queen.log_ack_multi_v2(
    p_pids uuid[],
    p_groups text[],
    p_workers text[],
    p_ends bigint[],
    p_counts int[],
    p_before int[]
)
returns table (ordinal int, released boolean)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    v_now constant timestamptz := clock_timestamp();
    v_renewal_is_due boolean;
    -- The acks whose leases are due for renewal
    v_due_pids uuid[];
    v_due_groups text[];
    v_due_workers text[];
begin
    for ordinal, released, v_renewal_is_due in
        update queen.log_consumers c
        set committed = i.upto,
            total_consumed = c.total_consumed + p_counts[i.ord],
            (batch_end, worker_id, lease_expires_at, lease_acquired_at, attempt_offset,
             attempt_count, handoff_from, released_at, batch_retry_count, released_worker,
             released_from, released_end, released_upto, released_signal, released_offset,
             released_leased_at, released_head)
                = (
                    select *
                    from queen.cursor_acked_v1(row(c.*), v_now, i.upto, null, null)
                ),
            last_change = case
                when i.upto < c.batch_end then c.last_change
                else nextval('queen.log_cursor_changes')
            end,
            completed = c.completed + queen.cursor_completes_v1(c, i.upto),
            last_error = queen.nack_error_v1(c.last_error, i.upto),
            generation = queen.generation_after_v1(
                c.generation, c.total_consumed, p_counts[i.ord]),
            shelved = queen.log_unshelve_v1(c)
        from (
            select u.pid, u.ord::int, p_groups[u.ord] as consumer_group, p_ends[u.ord] as upto
            from unnest(p_pids) with ordinality as u (pid, ord)
            order by u.pid, consumer_group, ord
        ) as i
        cross join lateral queen.log_cursor_row_v1(i.pid, i.consumer_group) as r
        where c.ctid = r.place
          and queen.lease_is_held_v1(c, p_workers[i.ord], clock_timestamp())
          and i.upto <= c.batch_end
          and greatest(c.committed + 1 - c.attempt_offset, 0) = p_before[i.ord]
        returning i.ord, c.batch_end is null, (c.sizing).renew_at < v_now
    loop
        return next;
        if v_renewal_is_due then
            v_due_pids := v_due_pids || p_pids[ordinal];
            v_due_groups := v_due_groups || p_groups[ordinal];
            v_due_workers := v_due_workers || p_workers[ordinal];
        end if;
    end loop;
    if v_due_pids is not null then
        perform queen.log_renew_acked_v1(v_due_pids, v_due_groups, v_due_workers);
    end if;
end
$$;
