-- schema.sql describes this.
alter table queen.queue_metrics_minute add column cancelled bigint not null default 0;
