-- group_seek_v1: moves a group's cursors on a queue.
--
-- Parameters: p_group, p_queue
--             p_partition  NULL = every partition
--             p_to_end     to last_offset; else just before the first segment at or after ..
--             p_timestamp  .. this time: text as the client sent it; what does not parse is refused with
--                          SQLSTATE 22007
-- Returns:    number of cursors; 0 = no such queue or partition
-- Algorithm:  cursors that do not exist are made; no subscription is recorded. See cursor_reset_v1.
--             The watermarks are read under the cursors' locks. Only a cursor that moves back gains work.
-- Tables:     queues, log_catalog, log_partitions, log_segments (read), log_groups, log_consumers (insert, update),
--             log_work (insert)
-- Locks, in order: the queues row KEY SHARE; the log_groups row FOR NO KEY UPDATE; those of log_cursors_make_v1;
--             log_consumers FOR UPDATE ascending by partition_id. No push waits for these.
create or replace function queen.group_seek_v1(p_group text, p_queue text, p_partition text,
                                               p_to_end boolean, p_timestamp text)
returns bigint
language plpgsql
set enable_seqscan = off
set enable_hashjoin = off
set enable_mergejoin = off
set jit = off
as $$
declare
    v_moment constant timestamptz := case when not p_to_end then queen.time_parameter_v1('timestamp', p_timestamp) end;
    v_queue uuid;
    v_group queen.log_groups;
    v_ids uuid[];
    v_back uuid[];
    v_rows bigint;
    v_now timestamptz;
begin
    select q.id into v_queue from queen.queues q where q.name = p_queue for key share;
    select array_agg(p.id order by p.id) into v_ids from queen.log_partition_ids_v1(v_queue, p_partition) as p;
    if v_ids is null then
        return 0;
    end if;
    insert into queen.log_groups as g (queue_id, consumer_group) values (v_queue, p_group)
    on conflict (queue_id, consumer_group) do update set seed_after = g.seed_after
    returning g.* into v_group;
    perform queen.log_cursors_make_v1(v_group, v_ids);

    perform from queen.log_cursors_lock_v1(v_ids, array_fill(p_group, array[cardinality(v_ids)]));
    v_now := clock_timestamp();
    with moved as (
        update queen.log_consumers c
        set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at, committed,
             batch_retry_count, attempt_offset, attempt_count, expiries)
            = (select * from queen.cursor_reset_v1(v_now, queen.group_seek_target_v1(row(p.*), v_moment)))
        from unnest(v_ids) as u (id), queen.log_partition_v1(u.id) as p, queen.log_cursor_v1(u.id, p_group) as earlier
        where (c.partition_id, c.consumer_group, c.generation) = (earlier.partition_id, p_group, earlier.generation)
        returning c.partition_id, c.committed < earlier.committed as back
    )
    select count(*), array_agg(m.partition_id) filter (where m.back) into v_rows, v_back from moved m;
    perform queen.log_work_add_v1(v_queue, v_group.id, v_back);
    return v_rows;
end
$$;
