-- schema.sql describes this.
create index outbox_by_id on queen.outbox (queue collate "C", transaction_id collate "C");
