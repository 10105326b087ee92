-- schema.sql describes what is new.
alter table queen.log_partitions add column truncated_before bigint;
alter table queen.log_old_txns add column ids_only boolean;
