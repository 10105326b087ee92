-- log_auto_ack_turn_runs_v1: whether a worker has leased a batch only to decrypt and commit it
-- (log_auto_ack_check_v1), and more messages follow that batch.
--
-- Algorithm:  after a second the worker may be frozen or dead, so its lease counts as a consumer's.
--             It is stable, so that it still sees the lease that its caller's statement saw.
-- Tables:     log_consumers, log_partitions (read)
-- Locks:      none
create or replace function queen.log_auto_ack_turn_runs_v1(
    p_partition_id uuid, p_group text, p_now timestamptz
)
returns boolean
language plpgsql stable
as $$
begin
    return exists (
        select
        from queen.log_cursor_v1(p_partition_id, p_group) as consumer
        cross join queen.log_partition_v1(p_partition_id) as partition
        where queen.lease_is_of_auto_ack_v1(consumer.worker_id)
          and consumer.lease_acquired_at > p_now - interval '1 second'
          and consumer.batch_end < partition.last_offset);
end
$$;
