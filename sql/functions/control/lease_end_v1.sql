-- lease_end_v1: ends a group's lease on one partition, on an admin's request.
--
-- Returns:    ended        whether there was a live lease; NULL = no such queue, partition or group
--             redelivered  its messages that are not settled
-- Tables:     queues, log_catalog, log_groups, log_partitions (read), log_consumers (update)
-- Locks:      the log_consumers row FOR UPDATE
create or replace function queen.lease_end_v1(p_group text, p_queue text, p_partition text, p_dry_run boolean,
                                              out ended boolean, out redelivered bigint)
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_id uuid;
    v_cursor queen.log_consumers;
    v_now timestamptz;
begin
    select k.id into v_id
    from queen.queues q
    join queen.log_groups g on g.queue_id = q.id and g.consumer_group = p_group
    cross join lateral queen.log_catalog_named_v1(q.id, p_partition) as k
    where q.name = p_queue;
    if not found then
        return;
    end if;
    select * into v_cursor from queen.log_cursors_lock_v1(array[v_id], array[p_group]);
    v_now := clock_timestamp();
    ended := queen.lease_is_live_v1(v_cursor, v_now);
    select case when ended then queen.delivery_size_v1(v_cursor, greatest(v_cursor.committed + 1, p.log_start)) else 0 end
    into redelivered from queen.log_partition_v1(v_id) as p;
    update queen.log_consumers c
    set (lease_expires_at) = (select * from queen.cursor_expired_v1(v_now))
    where ended and not p_dry_run
      and c.partition_id = v_id and c.consumer_group = p_group and c.generation = v_cursor.generation;
end
$$;
