-- commits with the functions
-- The profile jobs no longer has retryMode "later". It stays the default of the stored job queues.
-- They also get the profile's new retryScope, because "later" gives each message its own retries.
alter table queen.queues add column later_by_default boolean;

update queen.queues
set later_by_default = true, retry_scope = coalesce(retry_scope, 'message')
where profile = 'jobs' and retry_mode = 'later';

-- A retry that waits in order has no row, so its cursor keeps its id.
alter table queen.log_consumers add column retry_offset bigint, add column retry_hash bytea;
