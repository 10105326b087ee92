-- schema.sql describes these.
alter table queen.outbox add column original_held boolean;
alter table queen.push_receipts add column undelayed_hash bytea;
