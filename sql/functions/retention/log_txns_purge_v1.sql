-- log_txns_purge_v1: one bounded step of purging hash rows on their clock.
--
-- Parameters: p_max_partitions, p_max_rows  bounds of the step; rows per partition share the latter
-- Returns:    rows purged
-- Algorithm:  a row may go when it is older than GREATEST(dedupWindow, completedRetention, 900 s). The
--             work list is found as in log_retention_expired_v1, by oldest_txn_at. Per partition the
--             oldest rows go in one range, txns_start moves behind them. One host at a time: an advisory
--             lock is tried, a miss purges nothing. upkeep_until_v1 ends the step.
-- Tables:     queues, log_catalog (read), log_partitions (update), log_txns (delete)
-- Locks, in order: advisory (try), log_partitions FOR NO KEY UPDATE ascending by id, skipping locked ones.
create or replace function queen.log_txns_purge_v1(p_max_partitions int, p_max_rows int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_total bigint := 0;
    v_row record;
    v_end bigint;
    v_count bigint;
    v_started constant timestamptz := clock_timestamp();
    v_until timestamptz;
begin
    if not pg_try_advisory_xact_lock(hashtextextended('queen.log_txns_purge', 42)) then
        return 0;
    end if;
    for v_row in
        with recursive live as (
            (select p.queue_id from queen.log_catalog p where p.oldest_txn_at is not null order by p.queue_id limit 1)
            union all
            select (select p.queue_id from queen.log_catalog p
                    where p.oldest_txn_at is not null and p.queue_id > l.queue_id order by p.queue_id limit 1)
            from live l where l.queue_id is not null
        )
        select d.id, now() - make_interval(secs => d.age) as cutoff
        from (select w.id, w.age
              from (select l.queue_id,
                           greatest(q.dedup_window_seconds, q.completed_retention_seconds, 900) as age
                    from live l
                    join queen.queues own on own.id = l.queue_id
                    join queen.queues q on q.id = coalesce(own.filter_of, own.id)) as k
              cross join lateral (
                  select x.id, k.age, x.oldest_txn_at from queen.log_catalog x
                  where x.queue_id = k.queue_id
                    and x.oldest_txn_at < now() - make_interval(secs => k.age)
                  order by x.oldest_txn_at limit p_max_partitions) as w
              order by w.oldest_txn_at limit p_max_partitions) as d
        order by d.id
    loop
        exit when v_total >= p_max_rows or clock_timestamp() > v_until;
        continue when queen.log_partitions_lock_v1(array[v_row.id], false) = '{}';
        v_until := coalesce(v_until, queen.upkeep_until_v1(v_started, clock_timestamp()));
        select max(t.end_offset), count(*) into v_end, v_count
        from (select x.end_offset, x.created_at from queen.log_txns x
              where x.partition_id = v_row.id order by x.base_offset limit p_max_rows - v_total) as t
        where t.created_at < v_row.cutoff;
        if v_end is not null then
            delete from queen.log_txns t where t.partition_id = v_row.id and t.base_offset <= v_end;
        end if;
        update queen.log_partitions p
        set txns_start = coalesce(v_end + 1, p.txns_start),
            oldest_txn_at = (select t.created_at from queen.log_txns t
                             where t.partition_id = v_row.id order by t.base_offset limit 1)
        where p.ctid = (select r.place from queen.log_partition_row_v1(v_row.id) as r);
        v_total := v_total + coalesce(v_count, 0);
    end loop;
    return v_total;
end
$$;
