-- follows the functions
-- changes indexes concurrently
-- Offsets go on after the cleanup, so it no longer keeps truncated partitions.
create index log_partitions_idle on queen.log_partitions (last_write_at)
    where oldest_live_at is null;
drop index queen.log_partitions_droppable;
