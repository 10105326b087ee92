-- group_seek_v2: moves a group's cursors on a queue.
--
-- Parameters: p_group, p_queue
--             p_partition  NULL = every partition
--             p_to_end     to last_offset; else just before the first segment at or after ..
--             p_timestamp  .. this time: text as the client sent it; what does not parse is refused
--                 with SQLSTATE 22007
--             p_ids        of change_ids_check_v1
-- Returns:    cursors  their number; 0 = no such queue or partition
--             skipped, redelivered  the sums of group_move_v1 and jobs_move_v1
-- Algorithm:  cursors that do not exist are made, unless the subscription already puts them at the
--             target.
--             A new group is subscribed. See cursor_reset_v1.
--             The watermarks are read under the cursors' locks. Only a cursor that moves back gains
--             work.
-- Tables:     queues, log_catalog, log_partitions, log_segments (read), log_groups, log_consumers
--             (insert, update), log_work (insert), those of group_seek_subscribe_v1,
--             job_letters_seek_v1, jobs_seek_v1 and flow_skips_note_v1
-- Locks, in order: the queues row KEY SHARE; those of group_seek_subscribe_v1 and
--             log_cursors_make_v1; log_consumers FOR UPDATE ascending by partition_id. No push
--             waits for these.
create or replace function queen.group_seek_v2(
    p_group text,
    p_queue text,
    p_partition text,
    p_to_end boolean,
    p_timestamp text,
    p_ids text default '',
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
    v_group queen.log_groups;
    v_ids uuid[];
    v_back uuid[];
    v_rows record;
    v_now timestamptz;
begin
    select q.id
    into v_queue
    from queen.queues q
    where q.name = p_queue
    for key share;
    select array_agg(p.id order by p.id)
    into v_ids
    from queen.log_partition_ids_v1(v_queue, p_partition) as p;
    cursors := coalesce(cardinality(v_ids), 0);
    if cursors = 0 then
        return;
    end if;
    v_group := queen.group_seek_subscribe_v1(
        v_queue, p_group, case when p_partition is null then v_moment end);
    -- Missing cursors are made at the target, so their moves are counted first.
    select coalesce(
               array_agg(u.id)
                   filter (
                       where m.skipped is null
                         or m.skipped + m.redelivered > 0
                         or v_group.cursors_from is null),
               '{}'),
           coalesce(sum(m.skipped), 0), coalesce(sum(m.redelivered), 0)
    into v_ids, skipped, redelivered
    from unnest(v_ids) as u (id)
    left join lateral (
        select x.*
        from queen.log_partition_v1(u.id) as p,
             lateral (
                 select queen.group_seek_target_v1(row(p.*), v_moment) as target offset 0
             ) as t,
             queen.group_move_v1(
                 row(p.*),
                 queen.log_cursor_start_v1(row(p.*), v_group.cursors_from, v_group.cursors_epoch),
                 t.target) as x
        where (
                  select true
                  from queen.log_cursor_v1(u.id, p_group) as c
                  where c.epoch >= v_group.id
              ) is null
        offset 0
    ) as m on true;
    v_group.cursors_from := coalesce(v_moment, 'infinity'); -- new cursors start at the target
    v_group.cursors_epoch := null;
    perform queen.log_cursors_make_v1(v_group, v_ids, false, true);

    perform from queen.log_cursors_lock_v1(v_ids, array_fill(p_group, array[cardinality(v_ids)]));
    perform queen.change_ids_check_v1(p_ids, p_group, p_queue, p_partition, null, true);
    perform queen.job_letters_seek_v1(
        v_group, u.id, c.committed, queen.group_seek_target_v1(row(p.*), v_moment), p_to_end)
    from (
             select x.id
             from unnest(v_ids) as x (id)
             where (select true from queen.log_dlq d where d.partition_id = x.id limit 1)
             offset 0
         ) as u,
         queen.log_partition_v1(u.id) as p,
         queen.log_cursor_v1(u.id, p_group) as c;
    for v_rows in
        select row(c.*)::queen.log_consumers as cursor, t.target, m.*
        from unnest(v_ids) as u (id)
        cross join lateral (
            select *
            from queen.log_cursor_v1(u.id, p_group) as x
            where x.jobs_floor is not null
            offset 0
        ) as c
        cross join lateral queen.log_partition_v1(c.partition_id) as p
        cross join lateral queen.group_seek_target_v1(row(p.*), v_moment) as t (target)
        cross join lateral queen.jobs_move_v1(
            row(p.*), row(c.*), v_group.id, t.target, p_to_end) as m
    loop
        skipped := skipped + v_rows.skipped;
        redelivered := redelivered + v_rows.redelivered;
        perform queen.flow_skips_note_v1(v_group.id, p_group, (v_rows.cursor).partition_id, true)
        where p_to_end;
        perform queen.jobs_seek_v1(
            v_rows.cursor, v_group.id, case when not p_to_end then v_rows.target end);
    end loop;
    v_now := clock_timestamp();
    with moved as (
        update queen.log_consumers c
        set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
             committed, batch_retry_count, attempt_offset, attempt_count, expiries)
                = (select * from queen.cursor_reset_v1(v_now, t.target)),
            last_change = nextval('queen.log_cursor_changes'),
            (skips) = (select * from queen.cursor_skips_v1(row(c.*), t.target)),
            last_error = null,
            shelved = queen.log_unshelve_v1(row(c.*))
        from unnest(v_ids) as u (id),
             queen.log_partition_v1(u.id) as p,
             queen.log_cursor_v1(u.id, p_group) as earlier,
             queen.log_cursor_row_v1(u.id, p_group) as r,
             lateral (select queen.group_seek_target_v1(row(p.*), v_moment) as target offset 0) as t
        where c.ctid = r.place
        returning c.partition_id,
                  row(p.*)::queen.log_partitions as partition,
                  earlier.committed as before,
                  c.committed as after
    )
    select array_agg(m.partition_id) filter (where m.after < m.before),
           group_seek_v2.skipped + coalesce(sum(x.skipped), 0),
           group_seek_v2.redelivered + coalesce(sum(x.redelivered), 0)
    into v_back, skipped, redelivered
    from moved m, queen.group_move_v1(m.partition, m.before, m.after) as x;
    perform queen.log_work_add_v1(v_queue, v_group.id, v_back);
    perform queen.flow_skips_note_v1(v_group.id, p_group, u.id)
    from unnest(v_ids) as u (id)
    where exists (select from queen.flow_jobs);
    update queen.log_groups g
    set sought_at = v_now
    where g.id = v_group.id;
end
$$;
