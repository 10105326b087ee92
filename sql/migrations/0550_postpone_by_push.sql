-- schema.sql describes these.
alter table queen.queues add column postpone_by_push boolean;
alter table queen.outbox add column undelayed boolean;
alter table queen.log_timers add column undelayed boolean;
