-- As for ephemeral_leases_due, the predicate leaves this index to statements that name a partition.
drop index queen.ephemeral_messages_partition;
create index ephemeral_messages_partition on queen.ephemeral_messages (queue_id, partition, seq)
    where partition is not null;
