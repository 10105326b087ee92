-- log_pop_cut_v1: shortens batches that the worker ends before a repeated transaction id.
--
-- Parameters: p_partition_ids, p_ends  aligned: each cursor, and the last offset that stays leased
--             p_worker  the lease id. A repeat, or a cursor that has lost it, changes nothing.
-- Tables:     log_consumers (update), those of log_queue_of_v1 and group_refund_v1
-- Locks, in order: log_consumers FOR UPDATE ascending by partition_id, those of group_refund_v1
create or replace function queen.log_pop_cut_v1(
    p_partition_ids uuid[], p_ends bigint[], p_group text, p_worker text
)
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_cursor queen.log_consumers;
    v_end bigint;
begin
    for v_cursor in
        select *
        from queen.log_cursors_lock_v1(
            p_partition_ids, array_fill(p_group, array[cardinality(p_partition_ids)]))
    loop
        v_end := p_ends[array_position(p_partition_ids, v_cursor.partition_id)];
        continue when (v_cursor.worker_id = p_worker and v_cursor.batch_end > v_end) is not true;
        -- An ack without the lease id may have passed v_end, and a batch never ends before its
        -- cursor.
        update queen.log_consumers consumer
        set batch_end = greatest(v_end, consumer.committed)
        where consumer.partition_id = v_cursor.partition_id
          and consumer.consumer_group = p_group
          and consumer.generation = v_cursor.generation;
        perform queen.group_refund_v1(queue.id, p_group, (v_cursor.batch_end - v_end)::int)
        from queen.log_queue_of_v1(v_cursor.partition_id) as queue
        where queen.rate_window_v1(row(queue.*), p_group) is not null;
    end loop;
end
$$;
