-- Options that control failing work. NULL means not set: the default applies.
alter table queen.queues
    add column enforce text[],       -- which of retryDelay, maxSize and priority are in effect
    add column retry_scope text,     -- batch or message
    add column retry_backoff int,    -- factor from one retry pause to the next
    add column retry_delay_max int,  -- ms
    add column max_deliveries int;   -- 0 = no limit

-- Workers poll the list of queues with a size limit.
create index queues_limited on queen.queues (id) where max_size > 0;

-- What a cursor remembers of expired leases, on a queue with maxDeliveries.
create type queen.lease_expiries as (
    head bigint,         -- the first pending offset; the two counts are about this message
    total int,           -- expired leases that held it
    alone int,           -- those that held nothing else
    single_upto bigint,  -- messages up to this offset are delivered singly; NULL = none
    exhausted boolean    -- the head is to be dead-lettered
);

-- A retry pause has no column of its own: it is a released_at in the future.
alter table queen.log_consumers
    add column failed_offset bigint,  -- the message that batch_retry_count was last charged for
    add column expiries queen.lease_expiries;
