-- Finds a group's due leases within one queue. The predicate is always true: it keeps plans that were made
-- on an empty table from using this index to find a single lease.
drop index queen.ephemeral_leases_due;
create index ephemeral_leases_due on queen.ephemeral_leases (queue_id, consumer_group, expires_at)
    where expires_at is not null;
