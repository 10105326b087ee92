-- filter_restart_v1: starts a filtered group's copying again, before the messages that it has
-- judged.
--
-- Parameters: p_partition_ids, p_targets  aligned: partitions of the source, and the new committed
--                 offsets there
-- Algorithm:  copies are stored in the order of their originals, so earlier ones cannot be added.
--             The partition's copies are therefore deleted. All lie after the target.
-- Tables:     log_consumers, log_partitions (update), log_txns, log_jobs (delete), log_work
--             (insert), those of the functions called
-- Locks, in order: the partitions of the copies FOR NO KEY UPDATE; the group's cursors FOR UPDATE;
--             its rows of log_jobs. The caller holds the place's cursors.
create or replace function queen.filter_restart_v1(
    p_hidden queen.queues, p_partition_ids uuid[], p_targets bigint[]
)
returns void
language plpgsql strict
as $$
declare
    c_group constant text := p_hidden.filter_group;
    c_group_id constant bigint := queen.log_group_id_v1(p_hidden.id, c_group);
    c_place constant text := queen.filter_place_v1(c_group);
    v_copies uuid[];
    v_rows record;
begin
    -- 1. Lock the copies.
    v_copies := queen.log_partitions_lock_v1(
        array(
            select copies.id
            from unnest(p_partition_ids) as moved (id),
                 queen.log_catalog_v1(moved.id) as original,
                 queen.log_catalog_named_v1(p_hidden.id, original.name) as copies
        ),
        p_wait => true);
    perform
    from queen.log_cursors_lock_v1(v_copies, array_fill(c_group, array[cardinality(v_copies)]));

    -- 2. Delete the group's rows, except for replays of earlier or deleted messages.
    for v_rows in
        select copies.id, copies.last_offset, greatest(moved.target, original.log_start - 1) as kept
        from unnest(p_partition_ids, p_targets) as moved (id, target),
             queen.log_partition_v1(moved.id) as original,
             queen.log_partition_named_v1(p_hidden.id, original.name) as copies,
             queen.log_cursor_v1(copies.id, c_group) as consumer
        where consumer.jobs_floor is not null
    loop
        delete from queen.log_jobs job
        where job.group_id = c_group_id
          and job.partition_id = v_rows.id
          and queen.filter_origin_v1(v_rows.id, job."offset") > v_rows.kept;
        perform queen.retry_tallies_void_v1(c_group_id);
    end loop;

    -- 3. Delete the copies and their hashes. The next ones are older, so the times begin again.
    perform queen.log_segments_delete_v1(
        array_agg(part.id), array_agg(part.last_offset), p_step => null)
    from unnest(v_copies) as emptied (id), queen.log_partition_v1(emptied.id) as part;
    delete from queen.log_txns where log_txns.partition_id = any (v_copies);
    update queen.log_partitions part
    set txns_start = part.log_start, oldest_txn_at = null, last_created_at = '-infinity', epoch = 0
    from unnest(v_copies) as emptied (id), queen.log_partition_row_v1(emptied.id) as seen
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
