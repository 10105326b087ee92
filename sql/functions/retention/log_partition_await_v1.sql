-- log_partition_await_v1: locks a partition, unless that takes over 0.1 s.
--
-- Locks:      log_partitions FOR NO KEY UPDATE
create or replace function queen.log_partition_await_v1(p_partition_id uuid)
returns void
language plpgsql
set lock_timeout = '100ms'
as $$
begin
    perform queen.log_partitions_lock_v1(array[p_partition_id], true);
exception when lock_not_available then
    return;
end
$$;
