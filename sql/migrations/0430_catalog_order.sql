-- Walks go through a queue's partitions by id, because the order of names depends on the collation.
-- The predicate is always true. It leaves this index to the statements that repeat it.
create index log_catalog_walk on queen.log_catalog (queue_id, id) where id <> '00000000-0000-0000-0000-000000000000';
