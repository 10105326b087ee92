-- schema.sql describes this.
alter table queen.log_failures add column is_replay boolean not null default false;
alter table queen.queue_usage add column replays bigint not null default 0;
alter table queen.queue_metrics_minute add column replays bigint not null default 0;
