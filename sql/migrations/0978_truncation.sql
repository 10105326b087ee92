-- schema.sql describes what is new.
alter table queen.log_partitions add column was_truncated boolean;
alter table queen.group_losses add column truncated bigint;
alter table queen.log_partitions add column last_deleted_at timestamptz;
alter table queen.log_old_txns add column ids_only boolean;
