-- One row for each message that was dead-lettered or dropped since the last roll-up of the queue metrics.
-- log_dlq cannot serve, because a replay or a purge may remove the dead letter first.
create table queen.log_failures (partition_id uuid not null) with (vacuum_truncate = off);
alter table queen.log_failures replica identity full; -- a publication of all tables would otherwise forbid deletes
alter table queen.queue_metrics_minute add column failed bigint not null default 0; -- the part of `consumed` that failed
