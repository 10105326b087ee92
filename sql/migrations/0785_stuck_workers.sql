-- schema.sql describes what is new.
alter table queen.worker_queues add column stuck boolean not null default false;
create index worker_queues_stuck on queen.worker_queues (queue) where stuck;
