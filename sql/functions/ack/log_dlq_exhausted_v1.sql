-- log_dlq_exhausted_v1: retires a message that has used up maxDeliveries, and that a claim has
-- leased for this.
--
-- Parameters: as log_dlq_head_v1
-- Returns:    whether a dead letter was filed. A queue with dead letters off drops the message.
-- Tables:     those of log_dlq_head_v1; queues, log_partitions (read)
-- Locks:      the log_consumers row FOR UPDATE
create or replace function queen.log_dlq_exhausted_v1(
    p_partition_id uuid,
    p_group text,
    p_worker text,
    p_off bigint,
    p_message_id uuid,
    p_txn bytea,
    p_payload bytea,
    p_error text
)
returns boolean
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_id constant uuid :=
        queen.log_dlq_head_v1(
            p_partition_id, p_group, p_worker, p_off, p_message_id, p_txn, p_payload,
            p_error) ->> 'id';
begin
    perform queen.dlq_delete_v1(array[c_id], 'dropped')
    from queen.log_queue_of_v1(queen.job_partition_v1(p_partition_id)) as q
    where not (q.dead_letter_queue or q.dlq_after_max_retries);
    return c_id is not null and not found;
end
$$;
