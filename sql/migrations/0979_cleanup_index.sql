-- follows the functions
-- changes indexes concurrently
-- The cleanup keeps truncated partitions, so they leave its index. Their column may commit with the
-- functions, and the old index serves until then.
create index log_partitions_droppable on queen.log_partitions (last_write_at)
    where oldest_live_at is null and was_truncated is null;
drop index queen.log_partitions_empty;
