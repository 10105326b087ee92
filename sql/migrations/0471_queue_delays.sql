-- commits with the functions
-- Only pushes to a queue that has had a delayed push look for waiting timers.
alter table queen.queues add column delays_since timestamptz;

update queen.queues q set delays_since = now()
where exists (select from queen.log_timers t where t.queue = q.name collate "C" and t.push_digest is not null);
