-- log_repeats_timer_v1: locks a partition, and says whether a delayed push with one of these hashes
-- waits for it.
--
-- Algorithm:  a delayed push holds the partition until it commits, so the statement after the lock
--             sees its timer.
-- Tables:     those of log_timers_waiting_v1
-- Locks:      the log_partitions row FOR NO KEY UPDATE
create or replace function queen.log_repeats_timer_v1(
    p_partition_id uuid, p_queue text, p_partition text, p_hashes bytea
)
returns boolean
language plpgsql
as $$
begin
    perform queen.log_partitions_lock_v1(array[p_partition_id], true);
    return exists (select from queen.log_timers_waiting_v1(p_queue, p_partition, p_hashes));
end
$$;
