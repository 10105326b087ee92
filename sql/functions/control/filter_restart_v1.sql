-- filter_restart_v1: prepares the move of a filtered group's cursors. Where a target lies outside
-- the judged range, the copying starts again at that target.
--
-- Parameters: p_partition_ids, p_targets  aligned: partitions of the source, and the new committed
--                 offsets there
-- Algorithm:  copies are stored in the order of their originals, so earlier ones cannot be added.
--             A move back therefore deletes the partition's copies. It goes further back if a
--             retry before the target needs its copy.
--             The caller then moves the group's own cursors.
-- Tables:     log_consumers, log_partitions (update), log_txns (delete), log_work (insert), those
--             of the functions called
-- Locks, in order: those of log_cursors_ensure_v1; the place's cursors FOR UPDATE; the partitions
--             of the copies FOR NO KEY UPDATE; the group's cursors FOR UPDATE; its rows of log_jobs
create or replace function queen.filter_restart_v1(
    p_hidden queen.queues, p_partition_ids uuid[], p_targets bigint[]
)
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_group constant text := p_hidden.filter_group;
    c_group_id constant bigint := queen.log_group_id_v1(p_hidden.id, c_group);
    c_place constant text := queen.filter_place_v1(c_group);
    v_copies uuid[]; -- aligned with p_partition_ids: the partitions to empty, and otherwise NULL
    v_emptied uuid[];
    v_places text[];
    v_id uuid;
    v_index int;
    v_retry bigint;
begin
    -- 1. Keep the partitions whose target is outside the range. Lock the place there, which stops
    --    the keeper's commits, and check again.
    for v_try in 1 .. 2 loop
        select array_agg(moved.id), array_agg(moved.target),
               array_agg(case when unjudged.behind > 0 then copies.id end)
        into p_partition_ids, p_targets, v_copies
        from unnest(p_partition_ids, p_targets) as moved (id, target)
        cross join lateral queen.log_partition_v1(moved.id) as part
        cross join lateral queen.filter_unjudged_v1(row(part.*), c_group, moved.target) as unjudged
        left join lateral queen.log_catalog_named_v1(p_hidden.id, part.name) as copies on true
        where unjudged.ahead + unjudged.behind > 0;
        if p_partition_ids is null then
            return;
        end if;
        exit when v_try = 2;
        v_places := array_fill(c_place, array[cardinality(p_partition_ids)]);
        perform queen.log_cursors_ensure_v1(p_partition_ids, v_places);
        perform from queen.log_cursors_lock_v1(p_partition_ids, v_places);
    end loop;

    -- 2. Where the place goes back, delete the group's rows. Replays before the target stay, as do
    --    those of deleted messages.
    v_emptied := queen.log_partitions_lock_v1(array_remove(v_copies, null), p_wait => true);
    for v_id in
        select consumer.partition_id
        from queen.log_cursors_lock_v1(
            v_emptied, array_fill(c_group, array[cardinality(v_emptied)])) as consumer
        where consumer.jobs_floor is not null
    loop
        v_index := array_position(v_copies, v_id);
        select min(job."offset")
        into v_retry
        from queen.log_jobs job
        where job.group_id = c_group_id
          and job.partition_id = v_id
          and (job.blob is null and job.due_at < 'infinity') is true;
        p_targets[v_index] := least(p_targets[v_index], queen.filter_origin_v1(v_id, v_retry) - 1);
        delete from queen.log_jobs job
        using queen.log_partition_v1(p_partition_ids[v_index]) as original
        where job.group_id = c_group_id
          and job.partition_id = v_id
          and (job.blob is null
               or queen.filter_origin_v1(v_id, job."offset")
                   > greatest(p_targets[v_index], original.log_start - 1));
        perform queen.retry_tallies_void_v1(c_group_id);
        perform queen.filter_origins_keep_v1(v_id, part.last_offset)
        from queen.log_partition_v1(v_id) as part;
    end loop;

    -- 3. Delete the copies and their hashes. The next ones are older, so the times begin again.
    perform queen.log_segments_delete_v1(
        array_agg(part.id), array_agg(part.last_offset), p_step => null)
    from unnest(v_emptied) as emptied (id), queen.log_partition_v1(emptied.id) as part;
    delete from queen.log_txns where log_txns.partition_id = any (v_emptied);
    update queen.log_partitions part
    set txns_start = part.log_start, oldest_txn_at = null, last_created_at = '-infinity', epoch = 0
    from unnest(v_emptied) as emptied (id), queen.log_partition_row_v1(emptied.id) as seen
    where part.ctid = seen.place;

    -- 4. Move the place, and record that all before it is unjudged.
    update queen.log_consumers consumer
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
         committed, batch_retry_count, attempt_offset, attempt_count, expiries)
            = (select * from queen.cursor_reset_v1(clock_timestamp(), moved.target)),
        last_change = nextval('queen.log_cursor_changes'),
        skips = int8multirange(int8range(-1, moved.target, '[]')),
        shelved = queen.log_unshelve_v1(row(consumer.*))
    from unnest(p_partition_ids, p_targets) as moved (id, target),
         queen.log_cursor_row_v1(moved.id, c_place) as seen
    where consumer.ctid = seen.place;
    perform queen.log_work_add_v1(
        p_hidden.filter_of, queen.log_group_id_v1(p_hidden.filter_of, c_place), p_partition_ids);
end
$$;
