-- log_retention_size_v1: one bounded step of retentionBytes (README.md).
--
-- Parameters: p_max_partitions, p_max_segments  per queue
-- Returns:    above 0 if it has deleted or spared anything, or has more to count
-- Algorithm:  a queue that is within its limit and has not changed costs a few index probes.
--             Chance orders the others, so that a step which runs out of time starves none.
--             A queue that is being cleared waits for its cleanup. One whose retentionKeepLast was
--             lowered waits for log_spared_return_v1, because its oldest segments are off the list.
-- Tables:     queues, log_spared, log_recounts (read), queue_bytes (insert), those of
--             queue_bytes_count_v1, queue_bytes_forget_v1, log_oversized_v1 and log_size_cut_v1
-- Locks, in order: that of queue_bytes_turn_v1, or those of log_size_cut_v1; the caller has the
--             turn (age_limits_turn_v1)
create or replace function queen.log_retention_size_v1(p_max_partitions int, p_max_segments int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_started constant timestamptz := clock_timestamp();
    v_counts queen.queue_bytes[];
    v_count queen.queue_bytes;
    v_total bigint := 0;
    v_new uuid[];
    v_horizon timestamptz;
    v_until timestamptz;
    v_due record;
    v_counted record;
    v_oversized record;
    v_excess bigint;
    v_ids uuid[];
    v_ends bigint[];
begin
    v_counts := array(
        with recursive newest (counted) as (
            (select first from queen.queue_bytes first
             order by first.queue_id desc, first.generation desc limit 1)
            union all
            select (
                select next
                from queen.queue_bytes next
                where next.queue_id < (newest.counted).queue_id
                order by next.queue_id desc, next.generation desc
                limit 1
            )
            from newest
            where (newest.counted).queue_id is not null
        )
        select newest.counted from newest where (newest.counted).queue_id is not null
    );

    -- 1. Start the counts of new limits, and end those of removed ones. Deletions wait for the
    -- commit, so such a step does nothing else.
    v_new := array(
        select queue.id
        from queen.queues queue
        where queue.retention_enabled and queue.retention_bytes > 0
        except
        select counted.queue_id from unnest(v_counts) as counted
    );
    if v_new <> '{}' and queen.queue_bytes_turn_v1() then
        insert into queen.queue_bytes (queue_id) select unnest(v_new);
        return cardinality(v_new);
    end if;
    if v_counts = '{}' then
        return 0;
    end if;
    for v_count in
        select counted.*
        from unnest(v_counts) as counted
        left join queen.queues queue on queue.id = counted.queue_id
        where queen.queue_byte_limit_v1(queue) = 0
        limit p_max_partitions
    loop
        v_total := v_total + queen.queue_bytes_forget_v1(v_count, 10 * p_max_partitions);
        exit when v_total >= 10 * p_max_partitions;
    end loop;
    if v_total > 0 then
        return v_total;
    end if;

    -- 2. Count the queues that have changed, and choose what must go. A role that cannot see all
    -- sessions assumes that a push commits within five minutes.
    v_horizon := coalesce(
        queen.log_pop_horizon_v1(), date_bin('5 minutes', now(), 'epoch') - interval '5 minutes');
    for v_due in
        select counted, queue
        from unnest(v_counts) as counted
        join queen.queues queue on queue.id = counted.queue_id
        where queen.queue_byte_limit_v1(queue) > 0
          and (not counted.is_complete
               or counted.bytes > queue.retention_bytes
               or (select true from queen.log_recounts recount
                   where recount.queue_id = queue.id limit 1)
               or queen.queue_bytes_due_v1(counted, v_horizon) is not null)
        order by random()
    loop
        v_until := coalesce(v_until, clock_timestamp() + interval '10 ms');
        v_counted := queen.queue_bytes_count_v1(
            v_due.counted, v_horizon, p_max_partitions, p_max_segments, v_until);
        v_total := v_total + v_counted.has_more::int;
        if v_counted.least_bytes > (v_due.queue).retention_bytes
            and (v_due.queue).cleared_before is null
            and not exists (
                select
                from queen.log_spared spared
                where spared.queue_id = (v_due.queue).id
                  and spared.keep_last > coalesce((v_due.queue).retention_keep_last, 0)
            )
        then
            v_oversized := queen.log_oversized_v1(v_due.queue, p_max_segments);
            v_excess := v_counted.least_bytes - v_oversized.excused_bytes
                - (v_due.queue).retention_bytes;
            if v_oversized.partition_ids is not null then
                v_ids := v_ids || v_oversized.partition_ids;
                v_ends := v_ends || v_oversized.end_offsets;
            elsif v_excess > 0 then
                select v_ids || array_agg(oldest.partition_id),
                       v_ends || array_agg(oldest.end_offset)
                into v_ids, v_ends
                from queen.log_oldest_segments_v1(
                    v_due.queue, v_excess, p_max_partitions, p_max_segments) as oldest;
            end if;
        end if;
        exit when (v_total > 0 or v_ids is not null) and clock_timestamp() > v_until;
    end loop;

    -- 3. Delete it.
    return v_total + queen.log_size_cut_v1(v_ids, v_ends, c_started);
end
$$;
