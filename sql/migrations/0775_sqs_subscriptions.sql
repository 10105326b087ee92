-- schema.sql describes it.
alter table queen.consumer_groups_metadata add column by_sqs boolean;
