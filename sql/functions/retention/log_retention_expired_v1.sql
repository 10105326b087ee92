-- log_retention_expired_v1: one bounded step of the rules that ignore the cursors: age and size.
--
-- Parameters: p_max_partitions, p_max_segments (per partition)
-- Returns:    segments deleted, plus partitions spared or put back (README.md);
--             0 = nothing is due, or another host is at it
-- Algorithm:  per queue the later of two moments: retentionSeconds ago when retention is enabled, and
--             maxWaitTimeSeconds ago, which needs no switch and ignores leases. The work list is the index
--             (queue_id, oldest_live_at), read from queue to queue: the cost follows the queues that hold
--             anything, not the partitions and not the queues that are empty.
--             upkeep_until_v1 ends the loop, and log_retention_plain_v1 takes the rest.
--             A step deletes either by age or by size, which keeps its locks in order. Chance decides
--             which is tried first, so neither starves the other.
-- Tables:     queues, log_catalog (read), log_partitions (update), log_segments (delete), retention_history (insert),
--             group_losses (upsert), those of log_spare_v1, log_spared_return_v1 and log_retention_size_v1
-- Locks, in order: advisory (try), log_partitions FOR NO KEY UPDATE SKIP LOCKED ascending by id.
create or replace function queen.log_retention_expired_v1(p_max_partitions int, p_max_segments int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_size_first constant boolean := random() < 0.5;
    v_total bigint := 0;
    v_row record;
    v_cut record;
    v_started timestamptz;
    v_found timestamptz;
    v_until timestamptz;
    v_rest uuid[]; -- for which the loop had no time
    v_befores timestamptz[];
    v_kinds text[];
begin
    if not queen.age_limits_turn_v1() then
        return 0;
    end if;
    if c_size_first then
        v_total := queen.log_retention_size_v1(p_max_partitions, p_max_segments);
        if v_total > 0 then
            return v_total;
        end if;
    end if;
    v_started := clock_timestamp();
    v_total := queen.log_spared_return_v1(p_max_partitions); -- also for log_retention_completed_v1
    for v_row in
        with recursive live as (
            (select p.queue_id from queen.log_catalog p where p.oldest_live_at is not null order by p.queue_id limit 1)
            union all
            select (select p.queue_id from queen.log_catalog p
                    where p.oldest_live_at is not null and p.queue_id > l.queue_id order by p.queue_id limit 1)
            from live l where l.queue_id is not null
        )
        select p.id, p.queue_id, d.before, d.kind, d.keep_last
        from (select w.id, k.before, k.kind, k.keep_last
              from (select q.id as queue_id, q.retention_keep_last as keep_last,
                           greatest(r.retention, r.wait) as before,
                           case when r.wait is not null and r.wait >= coalesce(r.retention, r.wait)
                                then 'max_wait_time_eviction' else 'retention' end as kind
                    from live l
                    join queen.queues q on q.id = l.queue_id
                    cross join lateral (
                        select case when q.retention_enabled and q.retention_seconds > 0
                                    then clock_timestamp() - make_interval(secs => q.retention_seconds) end as retention,
                               case when q.max_wait_time_seconds > 0
                                    then clock_timestamp() - make_interval(secs => q.max_wait_time_seconds) end as wait
                    ) as r
                    where coalesce(r.retention, r.wait) is not null) as k
              cross join lateral (
                  select x.id, x.oldest_live_at from queen.log_catalog x
                  where x.queue_id = k.queue_id and x.oldest_live_at < k.before
                  order by x.oldest_live_at
                  limit p_max_partitions) as w
              order by w.oldest_live_at
              limit p_max_partitions) as d
        cross join lateral queen.log_catalog_v1(d.id) as p
        order by p.id
    loop
        if v_rest is not null or clock_timestamp() > v_until then
            v_rest := v_rest || v_row.id;
            v_befores := v_befores || v_row.before;
            v_kinds := v_kinds || v_row.kind;
            continue;
        end if;
        v_found := clock_timestamp();
        select * into v_cut from queen.log_retention_cut_v1(v_row.id, v_row.before, null, p_max_segments);
        if v_cut.segments > 0 then
            v_until := coalesce(v_until, queen.upkeep_until_v1(v_started, v_found));
            v_total := v_total + v_cut.segments;
            insert into queen.retention_history (queue_id, retention_type, segments, messages)
            values (v_row.queue_id, v_row.kind, v_cut.segments, v_cut.messages);
        end if;
        if v_row.keep_last > 0 and queen.log_spare_v1(v_row.id, v_row.before) then
            v_until := coalesce(v_until, queen.upkeep_until_v1(v_started, v_found));
            v_total := v_total + 1;
        end if;
    end loop;
    if v_rest is not null then
        v_total := v_total + queen.log_retention_plain_v1(v_rest, v_befores, null, v_kinds);
    end if;
    if v_total = 0 and not c_size_first then
        return queen.log_retention_size_v1(p_max_partitions, p_max_segments);
    end if;
    return v_total;
end
$$;
