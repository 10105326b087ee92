-- log_retention_completed_v1: one bounded step of completedRetentionSeconds: consumed by every group.
--
-- Parameters: p_max_partitions  looked at per step; p_max_segments  deleted per partition
-- Returns:    segments deleted, plus partitions spared (README.md);
--             0 = nothing among those looked at, or another host is at it
-- Algorithm:  whether a segment is consumed stands in the cursors, which no index follows, so this walks
--             the partitions with something old enough in id order, a bounded number per step, and goes on
--             where the last step ended (system_state 'retention_walk'). A backlog that nobody has consumed
--             costs two index probes per partition and walk. upkeep_until_v1 ends the loop, and
--             log_retention_plain_v1 takes some of the rest.
-- Tables:     queues, log_catalog, log_consumers (read), log_partitions (update), log_segments (delete),
--             retention_history (insert), system_state (upsert), those of log_spare_v1
-- Locks, in order: advisory (try), log_partitions FOR NO KEY UPDATE SKIP LOCKED ascending by id, system_state.
create or replace function queen.log_retention_completed_v1(p_max_partitions int, p_max_segments int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_total bigint := 0;
    v_seen int := 0;
    v_more boolean := false;
    v_after uuid;
    v_due uuid[];
    v_row record;
    v_cut record;
    v_started constant timestamptz := clock_timestamp();
    v_found timestamptz;
    v_until timestamptz;
    v_rest uuid[]; -- for which the loop had no time
    v_befores timestamptz[];
begin
    if not exists (select from queen.log_catalog p where p.oldest_live_at is not null) then
        return 0; -- however many queues there are
    end if;
    if not pg_try_advisory_xact_lock(hashtextextended('queen.log_retention_completed', 42))
       or not exists (select 1 from queen.queues q where q.retention_enabled and q.completed_retention_seconds > 0) then
        return 0;
    end if;
    select (s.value ->> 'after')::uuid into v_after from queen.system_state s where s.key = 'retention_walk';
    v_after := coalesce(v_after, '00000000-0000-0000-0000-000000000000');
    v_due := array(
        select x.id
        from queen.queues k
        cross join lateral (select y.id from queen.log_catalog y
                            where y.queue_id = k.id
                              and y.oldest_live_at < v_started - make_interval(secs => k.completed_retention_seconds)
                            order by y.oldest_live_at limit 10 * p_max_partitions) as x
        where k.retention_enabled and k.completed_retention_seconds > 0
        limit 10 * p_max_partitions);
    for v_row in
        select p.id, p.queue_id, q.retention_keep_last as keep_last,
               clock_timestamp() - make_interval(secs => q.completed_retention_seconds) as before
        from ((select u.id from unnest(v_due) as u (id)
               where cardinality(v_due) < 10 * p_max_partitions and u.id > v_after
               order by u.id limit p_max_partitions)
              union all -- so many are due that a walk through all partitions finds them sooner
              (select x.id from queen.log_catalog x
               join queen.queues k on k.id = x.queue_id
               where cardinality(v_due) = 10 * p_max_partitions
                 and x.id > v_after and k.retention_enabled and k.completed_retention_seconds > 0
                 and x.oldest_live_at < clock_timestamp() - make_interval(secs => k.completed_retention_seconds)
               order by x.id limit p_max_partitions)) as d
        cross join lateral queen.log_catalog_v1(d.id) as p
        join queen.queues q on q.id = p.queue_id
        order by p.id
    loop
        v_more := v_rest is not null or clock_timestamp() > v_until;
        if v_more then
            v_rest := v_rest || v_row.id;
            v_befores := v_befores || v_row.before;
            continue;
        end if;
        v_seen := v_seen + 1;
        v_found := clock_timestamp();
        select * into v_cut from queen.log_retention_cut_v1(v_row.id, null, v_row.before, p_max_segments);
        if v_cut.segments > 0 then
            v_until := coalesce(v_until, queen.upkeep_until_v1(v_started, v_found));
            v_total := v_total + v_cut.segments;
            insert into queen.retention_history (queue_id, retention_type, segments, messages)
            values (v_row.queue_id, 'completed_retention', v_cut.segments, v_cut.messages);
        end if;
        if v_row.keep_last > 0 and queen.log_spare_v1(v_row.id, v_row.before, p_if_consumed => true) then
            v_until := coalesce(v_until, queen.upkeep_until_v1(v_started, v_found));
            v_total := v_total + 1;
        end if;
        v_more := v_cut.segments = p_max_segments;
        exit when v_more; -- the next step takes the rest of this partition first
        v_after := v_row.id;
    end loop;
    if v_rest is not null then
        v_total := v_total + queen.log_retention_plain_v1(
            v_rest, v_befores, null, array_fill(text 'completed_retention', array[cardinality(v_rest)]));
    end if;
    insert into queen.system_state (key, value)
    values ('retention_walk', jsonb_build_object('after', case when v_more or v_seen = p_max_partitions then v_after end))
    on conflict (key) do update set value = excluded.value, updated_at = now();
    return v_total;
end
$$;
