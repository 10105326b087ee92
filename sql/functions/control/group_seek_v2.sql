-- group_seek_v2: moves a group's cursors on a queue.
--
-- Parameters: p_group, p_queue
--             p_partition  NULL = every partition
--             p_to_end     to last_offset; else just before the first segment from p_timestamp on
--             p_timestamp  text as the client sent it; what does not parse is refused with SQLSTATE
--                 22007
--             p_ids        of change_ids_check_v1
--             p_offset     of group_seek_offset_v1, which replaces p_timestamp
-- Returns:    cursors  their number; 0 = no such queue or partition
--             skipped, redelivered  the sums of group_move_v1, jobs_move_v1 and lease_messages_v1
-- Algorithm:  cursors that do not exist are made, unless the subscription already puts them at the
--             target.
--             A new group is subscribed. See cursor_reset_v1.
--             The watermarks are read under the cursors' locks. Only a cursor that moves back gains
--             work.
--             After a seek in every partition, a reading queue judges by its current options.
-- Tables:     queues, log_catalog, log_partitions, log_segments (read), log_groups, log_consumers
--             (insert, update), log_work (insert), reader_rules (delete), those of
--             group_seek_subscribe_v1, job_letters_seek_v1, jobs_seek_v1, flow_cursor_moved_v1 and
--             flow_skips_note_v1
-- Locks, in order: the queues row KEY SHARE; reader_rules; those of group_seek_subscribe_v1 and
--             log_cursors_make_v1; log_consumers FOR UPDATE ascending by partition_id. No push
--             waits for these.
create or replace function queen.group_seek_v2(
    p_group text,
    p_queue text,
    p_partition text,
    p_to_end boolean,
    p_timestamp text,
    p_ids text,
    p_offset bigint,
    out cursors bigint,
    out skipped bigint,
    out redelivered bigint
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_moment constant timestamptz := case
        when not p_to_end then queen.time_parameter_v1('timestamp', p_timestamp)
    end;
    v_queue uuid;
    v_filtered text[];
    v_plan json;
    v_group queen.log_groups;
    v_ids uuid[];
    v_back uuid[];
    v_jobs record;
    v_rows record;
    v_now timestamptz;
begin
    -- 1. Lock the queue, find the partitions, and subscribe the group if it is new.
    select queues.id, queues.filtered_groups
    into v_queue, v_filtered
    from queen.queues
    where queues.name = p_queue
    for key share;
    if p_group = any (v_filtered) then
        v_plan := queen.filter_seek_v1(
            p_group, p_queue, p_partition, v_moment, p_offset, p_ids, p_dry_run => false);
        select coalesce(plan.partitions, 0), plan.skipped, plan.redelivered
        into cursors, skipped, redelivered
        from json_to_record(v_plan) as plan (partitions bigint, skipped bigint, redelivered bigint);
        return;
    end if;
    select array_agg(partition.id order by partition.id)
    into v_ids
    from queen.log_partition_ids_v1(v_queue, p_partition) as partition;
    cursors := coalesce(cardinality(v_ids), 0);
    if cursors = 0 then
        select 0, 0 into skipped, redelivered;
        return;
    end if;
    if p_partition is null and queen.group_is_reader_v1(p_group) then
        delete from queen.reader_rules rule
        using queen.queue_sources link
        where link.group_id = (select queen.log_group_id_v1(v_queue, p_group))
          and rule.group_id = link.group_id
          and not link.is_leaving;
    end if;
    v_group := queen.group_seek_subscribe_v1(
        v_queue, p_group, case when p_partition is null then v_moment end);

    -- 2. Make the missing cursors. They are made at the target, so their moves are counted first.
    select coalesce(
               array_agg(sought.id)
                   filter (
                       where move.skipped is null
                         or move.skipped + move.redelivered > 0
                         or v_group.cursors_from is null),
               '{}'),
           coalesce(sum(move.skipped), 0), coalesce(sum(move.redelivered), 0)
    into v_ids, skipped, redelivered
    from unnest(v_ids) as sought (id)
    left join lateral (
        select counted.*
        from queen.log_partition_v1(sought.id) as partition,
             lateral (
                 select queen.group_seek_target_v1(row(partition.*), v_moment, p_offset) as target
                 offset 0
             ) as seek,
             queen.group_move_v1(
                 row(partition.*),
                 queen.log_cursor_start_v1(
                     row(partition.*), v_group.cursors_from, v_group.cursors_epoch),
                 seek.target) as counted
        where (
                  select true
                  from queen.log_cursor_v1(sought.id, p_group) as consumer
                  where consumer.epoch >= v_group.id
              ) is null
        offset 0
    ) as move on true;
    v_group.cursors_from := coalesce(v_moment, 'infinity'); -- new cursors start at the target
    v_group.cursors_epoch := null;
    perform queen.log_cursors_make_v1(
        v_group, v_ids, p_listed => false, p_all => true, p_offset => p_offset);

    -- 3. Lock the cursors, and check the ids that the request names.
    perform from queen.log_cursors_lock_v1(v_ids, array_fill(p_group, array[cardinality(v_ids)]));
    perform queen.change_ids_check_v1(
        p_ids, p_group, p_queue, p_partition, p_partition_id => null, p_ends_all => true);
    perform queen.set_aside_pass_v1(v_ids, array_fill(p_group, array[cardinality(v_ids)]));

    -- 4. Apply the move to the dead letters of jobs, and then to the cursors' rows in log_jobs.
    perform queen.job_letters_seek_v1(
        v_group, sought.id, consumer.committed,
        queen.group_seek_target_v1(row(partition.*), v_moment, p_offset),
        p_to_end)
    from (
             select candidate.id
             from unnest(v_ids) as candidate (id)
             where (
                       select true
                       from queen.log_dlq
                       where log_dlq.partition_id = candidate.id
                       limit 1
                   )
             offset 0
         ) as sought,
         queen.log_partition_v1(sought.id) as partition,
         queen.log_cursor_v1(sought.id, p_group) as consumer;
    for v_rows in
        select row(consumer.*)::queen.log_consumers as cursor, seek.target, move.*
        from unnest(v_ids) as sought (id)
        cross join lateral (
            select *
            from queen.log_cursor_v1(sought.id, p_group) as with_rows
            where with_rows.jobs_floor is not null
            offset 0
        ) as consumer
        cross join lateral queen.log_partition_v1(consumer.partition_id) as partition
        cross join lateral queen.group_seek_target_v1(
            row(partition.*), v_moment, p_offset) as seek (target)
        cross join lateral queen.jobs_move_v1(
            row(partition.*), row(consumer.*), v_group.id, seek.target, p_to_end) as move
    loop
        skipped := skipped + v_rows.skipped;
        redelivered := redelivered + v_rows.redelivered;
        perform queen.flow_skips_note_v1(
            v_group.id, p_group, (v_rows.cursor).partition_id, p_drops => true)
        where p_to_end;
        perform queen.jobs_seek_v1(
            v_rows.cursor, v_group.id, case when not p_to_end then v_rows.target end);
    end loop;

    -- 5. Move the cursors, and add up the messages that are skipped or redelivered.
    select sought.id, consumer.committed
    into v_jobs
    from unnest(v_ids) as sought (id), queen.log_cursor_v1(sought.id, p_group) as consumer
    where queen.job_partition_is_v1(sought.id);
    v_now := clock_timestamp();
    with moved as (
        update queen.log_consumers consumer
        set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
             committed, batch_retry_count, attempt_offset, attempt_count, expiries)
                = (select * from queen.cursor_reset_v1(v_now, seek.target)),
            last_change = nextval('queen.log_cursor_changes'),
            (skips) = (select * from queen.cursor_skips_v1(row(consumer.*), seek.target)),
            last_error = null,
            given_up = queen.cursor_given_up_v1(row(consumer.*), seek.target),
            set_aside = queen.set_aside_above_v1(
                consumer.set_aside, greatest(consumer.committed, seek.target)),
            consumption = queen.cursor_consumption_v1(row(consumer.*), v_now),
            shelved = queen.log_unshelve_v1(row(consumer.*))
        from unnest(v_ids) as sought (id),
             queen.log_partition_v1(sought.id) as stored,
             queen.log_cursor_v1(sought.id, p_group) as earlier,
             queen.log_cursor_row_v1(sought.id, p_group) as cursor_row,
             lateral (
                 select queen.group_seek_target_v1(row(stored.*), v_moment, p_offset) as target
                 offset 0
             ) as seek
        where consumer.ctid = cursor_row.place
        returning consumer.partition_id,
                  row(stored.*)::queen.log_partitions as partition,
                  earlier.committed as before,
                  consumer.committed as after,
                  queen.lease_messages_v1(
                      row(earlier.*), greatest(consumer.committed + 1, stored.log_start),
                      v_now) as leased,
                  queen.set_aside_count_v1(
                      earlier.set_aside, v_group.id, stored.id,
                      greatest(earlier.committed + 1, stored.log_start),
                      consumer.committed) as set_aside
    )
    select array_agg(moved.partition_id) filter (where moved.after < moved.before),
           group_seek_v2.skipped + coalesce(sum(move.skipped - coalesce(moved.set_aside, 0)), 0),
           group_seek_v2.redelivered + coalesce(sum(move.redelivered + moved.leased), 0)
    into v_back, skipped, redelivered
    from moved, queen.group_move_v1(moved.partition, moved.before, moved.after) as move;

    -- 6. List the cursors that moved back, and record the seek for flows and in the group's row.
    perform queen.log_work_add_v1(v_queue, v_group.id, v_back, p_adds_pending => false);
    perform queen.queue_size_forget_v1(v_queue); -- any seek may place a cursor that now counts
    perform queen.flow_cursor_moved_v1(v_group, v_jobs.id, v_jobs.committed)
    where v_jobs.id is not null;
    perform queen.flow_skips_note_v1(v_group.id, p_group, sought.id)
    from unnest(v_ids) as sought (id)
    where exists (select from queen.flow_jobs);
    update queen.log_groups
    set sought_at = v_now
    where log_groups.id = v_group.id;
end
$$;
