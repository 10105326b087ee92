-- schema.sql describes it.
alter table queen.queues add column unconfigured boolean;
