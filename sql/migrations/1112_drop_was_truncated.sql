-- follows the functions
alter table queen.log_partitions drop column was_truncated;
