-- schema.sql describes this.
alter table queen.queues add column postpone_by_push boolean;
