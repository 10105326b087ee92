-- NULL until the option is set, so that the answers about other queues do not show it.
alter table queen.queues add column protected boolean;
